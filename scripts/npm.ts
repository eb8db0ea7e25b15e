// Runs npm from a script: the same npm that runs the script, on every platform.
import { spawn } from "node:child_process";
import { resolve as resolvePath } from "node:path";

export type Outcome = { readonly status: number; readonly stdout: string; readonly stderr: string };

export function npm(
  args: readonly string[],
  options: { readonly cwd?: string } = {},
): Promise<Outcome> {
  const npmPath = process.env["npm_execpath"];
  const [command, first] = npmPath === undefined ? ["npm", []] : [process.execPath, [npmPath]];
  return new Promise((resolve, reject) => {
    const child = spawn(command, [...first, ...args], {
      ...options,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr += text;
    });
    child.on("error", reject);
    child.on("close", (code) => resolve({ status: code ?? 1, stdout, stderr }));
  });
}

/** Packs the package in `folder` as it is built, and returns the absolute path of the tarball. */
export async function packBuilt(folder: string, destination: string): Promise<string> {
  const argv = ["pack", "--ignore-scripts", "--pack-destination", resolvePath(destination)];
  const { status, stdout, stderr } = await npm(argv, { cwd: folder });
  if (status !== 0) throw new Error(`npm pack failed: ${stderr}`);
  return resolvePath(destination, stdout.trim().split("\n").at(-1) ?? "");
}

// Files of environment variables: the command's own `--env-file`, and those that only its program would read.

import { parseEnv } from "node:util";
import { fileText } from "../common/file-text.js";
import { usage } from "../common/usage.js";

/** Adds a file's variables to the environment. As with Node's flag, a variable that is already set wins. */
export async function loadEnvFile(path: string): Promise<void> {
  const file = await fileText(path);
  if (file.type === "fault") throw usage(`--env-file ${path} ${file.fault}`);
  for (const [name, value] of Object.entries(parseEnv(file.text))) process.env[name] ??= value;
}

/** Refuses a program whose own `--env-file` has settings that this command lacks, and would otherwise ignore. */
export async function refuseUnreadSettings(words: readonly string[]): Promise<void> {
  for (const [index, word] of words.entries()) {
    const flag = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(word);
    const path = flag && (flag[1] ?? words[index + 1]);
    // Reading a pipe would take its text away from the program.
    if (!path || path.startsWith("/dev/")) continue;
    const file = await fileText(path);
    const names = file.type === "text" ? Object.keys(parseEnv(file.text)) : [];
    const unread = names.filter((name) => name.startsWith("GOSSIP_") && !(name in process.env));
    if (unread.length === 0) continue;
    throw usage(
      `${path} sets ${unread.join(", ")}, but only the program would read that file: write gossip run --env-file ${path} -- …`,
    );
  }
}

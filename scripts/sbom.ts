// The software bill of materials of a release, as CycloneDX (`npm sbom`): every package that is installed with
// `gossip` or bundled into it, with its version, licence and hash.

import { bundledPackages } from "./build/licenses.js";
import { readLock } from "./lock-file.js";
import { npm } from "./npm.js";

/** The parts of CycloneDX that are read here. */
type Sbom = {
  metadata: { component: { readonly "bom-ref": string; name: string } };
  components: { readonly "bom-ref": string; readonly name: string; readonly hashes?: unknown[] }[];
  dependencies: { readonly ref: string; readonly dependsOn: string[] }[];
};

/** Needs a build. `npm sbom --omit=dev` leaves out what a tool needs as well, so this lists all and selects from that. */
export async function makeSbom(): Promise<Sbom> {
  const argv = ["sbom", "--package-lock-only", "--sbom-format=cyclonedx"];
  const { status, stdout, stderr } = await npm(argv);
  if (status !== 0) throw new Error(`npm sbom failed: ${stderr}`);
  const { metadata, components, dependencies, ...rest } = JSON.parse(stdout) as Sbom;
  const root = metadata.component["bom-ref"];
  const needed = await neededBy();
  // The set grows while it is iterated.
  const installed = new Set([root]);
  for (const reference of installed) {
    const { dependsOn = [] } = dependencies.find(({ ref }) => ref === reference) ?? {};
    for (const next of dependsOn) if (needed.get(reference)?.has(nameOf(next))) installed.add(next);
  }
  const bundled = new Set(bundledPackages());
  const isPart = (reference: string): boolean => installed.has(reference) || bundled.has(reference);
  return {
    ...rest,
    // npm names it after the folder of the checkout.
    metadata: { ...metadata, component: { ...metadata.component, name: nameOf(root) } },
    components: components.filter((each) => isPart(each["bom-ref"])),
    dependencies: dependencies
      .filter(({ ref }) => isPart(ref))
      .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter(isPart) })),
  };
}

/** The names of each package's dependencies, without its tools and optional peers. */
async function neededBy(): Promise<Map<string, ReadonlySet<string>>> {
  const needed = new Map<string, ReadonlySet<string>>();
  for (const [path, entry] of Object.entries((await readLock()).packages)) {
    const name = entry.name ?? path.replace(/^.*node_modules\//, "");
    const names = Object.keys({ ...entry.dependencies, ...entry.optionalDependencies });
    needed.set(`${name}@${entry.version}`, new Set(names));
  }
  return needed;
}

function nameOf(reference: string): string {
  return reference.slice(0, reference.lastIndexOf("@"));
}

// Writes the API reference from the doc comments, with TypeDoc and its Markdown plugin.

import {
  Application,
  DeclarationReflection,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
} from "typedoc";
import { ENTRY_POINTS } from "../entry-points.js";
import { PAGES } from "./pages.js";
import { HeadingRouter } from "./router.js";
import { CompactTheme } from "./theme.js";

/** Throws if TypeDoc reports a problem, such as a missing comment or a broken link. */
export async function writeReference(folder: string): Promise<void> {
  const app = await Application.bootstrapWithPlugins({
    options: ".config/typedoc.json",
    entryPoints: Object.values(ENTRY_POINTS),
    out: folder,
    router: "headings",
    theme: "compact",
  });
  app.renderer.defineRouter("headings", HeadingRouter);
  app.renderer.defineTheme("compact", CompactTheme);
  const project = await app.convert();
  if (project !== undefined) {
    app.validate(project);
    splitIntoPages(project);
    await app.generateOutputs(project);
  }
  if (app.logger.hasErrors() || app.logger.hasWarnings())
    throw new Error("Correct the doc comments that TypeDoc has listed above.");
}

/** Replaces the modules of the entry points by one module for each page. */
function splitIntoPages(project: ProjectReflection): void {
  const sourceOf = (reflection: Reflection) =>
    project.getSymbolIdFromReflection(reflection)?.packagePath ?? "src/index.ts";
  const modules = PAGES.map(
    ({ name }) => new DeclarationReflection(name, ReflectionKind.Module, project),
  );
  for (const entry of [...project.children]) {
    for (const exported of entry.children) {
      const index = PAGES.findLastIndex(
        ({ entryPoint, sources }) =>
          ENTRY_POINTS[entryPoint] === sourceOf(entry) &&
          sources.test(sourceOf(exported).slice("src/".length)),
      );
      if (index < 0)
        throw new Error(`Add a page for ${sourceOf(entry)} to scripts/reference/pages.ts.`);
      exported.parent = modules[index];
      modules[index].addChild(exported);
    }
    project.removeChild(entry);
  }
  for (const module of modules) project.addChild(module);
}

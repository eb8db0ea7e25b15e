// Decides the heading under which each declaration is documented, and points links to that heading.

import {
  type DeclarationReflection,
  PageKind,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
} from "typedoc";
import { ModuleRouter } from "typedoc-plugin-markdown";
import { nameOf } from "./declarations.js";

/** The keyword keeps anchors unique: `sessionStore` and `SessionStore` would otherwise share one. */
const KEYWORDS = new Map([
  [ReflectionKind.Class, "class"],
  [ReflectionKind.Interface, "interface"],
  [ReflectionKind.TypeAlias, "type"],
  [ReflectionKind.Variable, "const"],
]);

export function headingOf(model: Reflection): string {
  const { kind, parent } = model;
  const name = nameOf(model);
  if (kind === ReflectionKind.Constructor) return `new ${parent.name}()`;
  if (kind === ReflectionKind.Method)
    return `${parent.name}${name.startsWith("[") ? "" : "."}${name}()`;
  return KEYWORDS.has(kind) ? `${KEYWORDS.get(kind)} ${name}` : `${name}()`;
}

export function isMethod(member: Reflection): boolean {
  return member.kindOf([ReflectionKind.Method, ReflectionKind.Constructor]);
}

/** The methods of a base class, such as `PeerView`, are documented once, at the subclass that users call. */
export function subclassOf(owner: DeclarationReflection): Reflection | undefined {
  return owner.extendedBy
    ?.map((type) => type.reflection)
    .find((type) => type?.kindOf(ReflectionKind.Class));
}

/** The plugin's own anchors are numbered, so a new method could change the targets of existing links. */
export class HeadingRouter extends ModuleRouter {
  override buildPages(project: ProjectReflection) {
    this.fullUrls.set(project, "../api.md");
    return project.children.map((model) => {
      const url = `${model.name}.md`;
      this.fullUrls.set(model, url);
      for (const exported of model.children) {
        this.#route(exported, url, headingOf(exported));
        const home = subclassOf(exported) ?? exported;
        for (const member of exported.children ?? []) {
          this.#route(
            member,
            url,
            headingOf(isMethod(member) ? home.getChildByName([member.name]) : home),
          );
        }
      }
      return { kind: PageKind.Reflection, model, url };
    });
  }

  #route(target: Reflection, url: string, heading: string): void {
    const anchor = heading
      .toLowerCase()
      .replace(/[^\w ]/g, "")
      .replaceAll(" ", "-");
    this.fullUrls.set(target, `${url}#${anchor}`);
    this.anchors.set(target, anchor);
  }
}

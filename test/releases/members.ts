/**
 * The members of the exported types, as the compiler sees them: paths such as `./replica Replica status ready`. A step
 * is a name, `()` for what a call returns, `(0)` for its first parameter, or `<>` for the contents of a list or promise.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  API,
  type Checker,
  type Symbol as Member,
  ModifierFlags,
  type NodeHandle,
  SignatureKind,
  SymbolFlags,
  type Type,
} from 'typescript/sync';
import { entriesOf } from './surface.ts';

type Step = readonly [name: string, type: Type | undefined];

/** Generic types can make new types without end. */
const mostSteps = 6;

const isOwn = (declaration: NodeHandle | undefined) => declaration?.path.includes('/node_modules/') === false;

function isPublic({ name, declarations: [declaration] }: Member): boolean {
  if (!isOwn(declaration) || !/^[\w$]+$/.test(name)) return false;
  const node = declaration?.resolve();
  const flags = node && 'modifierFlags' in node ? Number(node.modifierFlags) : 0;
  return (flags & ModifierFlags.NonPublicAccessibilityModifier) === 0;
}

export class ExportedTypes implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'tideline-members-'));
  readonly #api = new API({ cwd: this.#folder });
  readonly #checker: Checker;
  readonly #exportsByEntry = new Map<string, readonly Step[]>();
  readonly #stepsByType = new Map<Type, readonly Step[]>();

  /** @param root the sources of a release, or of this code */
  constructor(root: string) {
    const entries = entriesOf(root).filter(({ source }) => source.endsWith('.ts'));
    const path = join(this.#folder, 'tsconfig.json');
    const files = entries.map(({ source }) => join(root, source));
    const compilerOptions = { typeRoots: [join(root, 'node_modules/@types')] };
    writeFileSync(path, JSON.stringify({ extends: join(root, 'tsconfig.json'), compilerOptions, include: [], files }));
    const project = this.#api.createSnapshot({ openProjects: [path] }).getConfiguredProject(path);
    if (!project) throw new Error(`the compiler cannot open ${root}`);
    this.#checker = project.checker;
    for (const { entry, source } of entries) {
      const file = project.program.getSourceFile(join(root, source));
      const module = file && this.#checker.getSymbolAtLocation(file);
      if (!module) throw new Error(`${source} is no module`);
      this.#exportsByEntry.set(
        entry,
        this.#checker.getExportsOfModule(module).flatMap((one) => this.#meaningsOf(one)),
      );
    }
  }

  /** Lists the members of each type once, at a shortest path to that type. */
  paths(): readonly string[] {
    const paths = new Set<string>();
    const seen = new Set<Type | undefined>();
    const below = (path: string, steps: readonly Step[]) =>
      steps.map(([name, type]): Step => [`${path} ${name}`, type]);
    let level = [...this.#exportsByEntry].flatMap(([entry, steps]) => below(entry, steps));
    for (let depth = 0; depth < mostSteps; depth += 1) {
      level = level.flatMap(([path, type]) => {
        if (seen.has(type)) return [];
        seen.add(type);
        return below(path, this.#stepsFrom(type));
      });
      for (const [path] of level) if (/[\w$]$/.test(path)) paths.add(path);
    }
    return [...paths].sort();
  }

  has(path: string): boolean {
    const [entry = '', first, ...others] = path.split(' ');
    let found = this.#exportsByEntry.get(entry)?.filter(([name]) => name === first) ?? [];
    for (const wanted of others) {
      const types = new Set(found.map(([, type]) => type));
      found = [...types].flatMap((type) => this.#stepsFrom(type).filter(([name]) => name === wanted));
    }
    return found.length > 0;
  }

  [Symbol.dispose](): void {
    this.#api.close();
    rmSync(this.#folder, { recursive: true });
  }

  /** A class is both a type and a value. */
  #meaningsOf(exported: Member): readonly Step[] {
    const symbol = exported.flags & SymbolFlags.Alias ? this.#checker.getAliasedSymbol(exported) : exported;
    const steps: Step[] = [];
    if (symbol.flags & SymbolFlags.Type) steps.push([exported.name, this.#checker.getDeclaredTypeOfSymbol(symbol)]);
    if (symbol.flags & SymbolFlags.Value) steps.push([exported.name, this.#checker.getTypeOfSymbol(symbol)]);
    return steps;
  }

  #stepsFrom(type: Type | undefined): readonly Step[] {
    if (type === undefined) return [];
    const steps = this.#stepsByType.get(type) ?? this.#askFor(type);
    this.#stepsByType.set(type, steps);
    return steps;
  }

  #askFor(type: Type): readonly Step[] {
    const checker = this.#checker;
    if (type.isUnionType() || type.isIntersectionType()) return type.getTypes().flatMap((one) => this.#stepsFrom(one));
    if (type.isTypeParameter() || type.isIndexedAccessType())
      return this.#stepsFrom(checker.getBaseConstraintOfType(type));
    // A branch that is conditional again may recur without end.
    if (type.isConditionalType())
      return [type.getTrueType(), type.getFalseType()].flatMap((one) =>
        one.isConditionalType() ? [] : this.#stepsFrom(one),
      );
    if (!type.isObjectType()) return [];
    if (type.isTypeReference() && !isOwn(type.getSymbol()?.declarations[0]))
      return checker.getTypeArguments(type).map((argument) => ['<>', argument]);
    const members = checker.getPropertiesOfType(type).filter(isPublic);
    const calls = checker.getSignaturesOfType(type, SignatureKind.Call).filter(({ declaration }) => isOwn(declaration));
    return [
      ...members.map((member): Step => [member.name, checker.getTypeOfSymbol(member)]),
      ...calls.flatMap((call): Step[] => [
        ['()', checker.getReturnTypeOfSignature(call)],
        ...call.parameters.map((_, index): Step => [`(${index})`, checker.getParameterType(call, index)]),
      ]),
    ];
  }
}

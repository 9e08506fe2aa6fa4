/** The reference of exports, which TypeDoc makes from the declarations in the package. */
import { join } from 'node:path';
import { Application, Converter, ReflectionKind } from 'typedoc';
import packageFile from '../../package.json' with { type: 'json' };
import { root } from './pages.ts';

/** The name under which programs import each declaration file. */
const entries = new Map(
  Object.entries(packageFile.exports)
    .filter(([, file]) => file.endsWith('.js'))
    .map(([name, file]) => [join(root, file.replace(/\.js$/, '.d.ts')), name.replace('.', packageFile.name)]),
);

/** Writes a page for each entry of the package, and `index.md`. */
export async function writeExports(folder: string): Promise<void> {
  const options = {
    name: 'Exports',
    plugin: ['typedoc-plugin-markdown', 'typedoc-plugin-missing-exports'],
    tsconfig: join(import.meta.dirname, 'tsconfig.exports.json'),
    entryPoints: [...entries.keys()],
    out: folder,
    readme: 'none',
    logLevel: 'Error' as const,
    // The libraries of the adapters are optional peers, and may be missing.
    skipErrorChecking: true,
    excludeExternals: true,
    disableSources: true,
    placeInternalsInOwningModule: true,
    groupOrder: ['Functions', 'Variables', 'Classes', '*'],
    router: 'module',
    entryFileName: 'index',
    hidePageHeader: true,
    hideBreadcrumbs: true,
    useCodeBlocks: true,
    expandObjects: true,
    expandParameters: true,
    sanitizeComments: true,
    // Names that differ only in case get other anchors from TypeDoc than from VitePress.
    useHTMLAnchors: true,
    parametersFormat: 'table',
    interfacePropertiesFormat: 'table',
    classPropertiesFormat: 'table',
    typeAliasPropertiesFormat: 'table',
    typeDeclarationFormat: 'table',
    propertyMembersFormat: 'table',
    tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true },
  };
  const application = await Application.bootstrapWithPlugins(options);
  application.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    if (!reflection.kindOf(ReflectionKind.Module)) return;
    const file = context.getSymbolFromReflection(reflection)?.declarations?.[0]?.getSourceFile().fileName;
    reflection.name = entries.get(file ?? '') ?? reflection.name;
  });
  const project = await application.convert();
  if (project === undefined) throw new Error('TypeDoc cannot read the declarations in dist/: see its errors above');
  await application.generateOutputs(project);
}

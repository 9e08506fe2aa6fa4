/** `node bundle.js APP`: bundles APP/app.js to APP/bundle.js, with React Native's configuration of Metro. */
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { getDefaultConfig, mergeConfig } from '@react-native/metro-config';
import { runBuild } from 'metro';

const app = realpathSync(process.argv[2]);
const libraries = ['node_modules', '../node_modules'].map((path) => realpathSync(join(import.meta.dirname, path)));

const config = mergeConfig(getDefaultConfig(app), {
  watchFolders: [app, realpathSync(join(app, 'node_modules')), ...libraries],
  maxWorkers: 1,
  reporter: { update() {} },
  // It would start the native side.
  serializer: { getModulesRunBeforeMainModule: () => [] },
  resolver: {
    useWatchman: false,
    nodeModulesPaths: libraries,
    resolveRequest(context, name, platform) {
      if (name === './NativeBlobModule') return { type: 'sourceFile', filePath: join(app, 'no-module.js') };
      // Only platform.js imports it, for its URL.
      if (name === 'react-native') return context.resolveRequest(context, 'react-native/Libraries/Blob/URL', platform);
      // An app has one copy.
      const from = name === 'graphql' ? { ...context, originModulePath: join(app, 'app.js') } : context;
      return context.resolveRequest(from, name, platform);
    },
  },
});

await runBuild(config, { entry: 'app.js', out: join(app, 'bundle.js'), platform: 'android', minify: false });

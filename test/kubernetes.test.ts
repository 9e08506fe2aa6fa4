/** Checks of deploy/kubernetes.yaml that need no cluster. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Container, Service } from 'kubernetes-types/core/v1.d.ts';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { drainLimits, shutdownLimits } from '../common/limits/shutdown.ts';
import { parseRedisUrl } from '../replica/redis/connection/address.ts';
import { variableNames } from '../server/config/settings.ts';
import { compilerErrors } from './servers/compiler.ts';
import { there } from './servers/there.ts';
import { root } from './tidy/source-files.ts';

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

const manifests = parseAllDocuments(readFileSync(join(root, 'deploy/kubernetes.yaml'), 'utf8')).map(
  (document): Manifest => document.toJS(),
);

/** The types come from the OpenAPI schema of Kubernetes, and the compiler also reports fields that do not exist. */
async function problemsOf(checked: readonly Manifest[]): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-manifests-'));
  const constants = checked.map(({ apiVersion, kind, ...rest }, index) => {
    const module = apiVersion === 'v1' ? 'core/v1' : apiVersion.replace('.k8s.io', '');
    const type = `import('kubernetes-types/${module}').${kind}`;
    return `export const manifest${index}: ${type} = ${JSON.stringify({ apiVersion, kind, ...rest })};\n`;
  });
  try {
    await symlink(join(root, 'node_modules'), join(folder, 'node_modules'));
    await writeFile(join(folder, 'manifests.ts'), constants.join(''));
    const options = ['--noEmit', '--strict', '--module', 'esnext', '--moduleResolution', 'bundler', '--types', ''];
    return await compilerErrors(folder, [...options, 'manifests.ts']);
  } finally {
    await rm(folder, { recursive: true });
  }
}

it('The manifests are valid by the schema of Kubernetes, which refuses an unknown field', async () => {
  expect(manifests.map(({ kind, metadata }) => `${kind} ${metadata.name}`)).toContain('StatefulSet tideline');
  expect(await problemsOf(manifests)).toBe('');
  const [first] = manifests;
  const wrong = { ...there(first, 'manifest'), spec: { replica: 2 } };
  expect(await problemsOf([wrong])).toMatch(/replica\W+does not exist/);
});

const isServer = (manifest: Manifest): manifest is Manifest & StatefulSet => manifest.kind === 'StatefulSet';
const pod = there(manifests.find(isServer)?.spec?.template.spec, 'pod');
const [container] = pod.containers;

it('A client stays with one replica, which drains, and has time to stop after that', () => {
  const isService = (manifest: Manifest): manifest is Manifest & Service => manifest.kind === 'Service';
  expect(manifests.find(isService)?.spec?.sessionAffinity).toBe('ClientIP');
  const seconds = Number(container?.env?.find(({ name }) => name === 'SHUTDOWN_DELAY_SECONDS')?.value);
  expect(seconds * drainLimits.noticeShare).toBeGreaterThan(2 * Number(container?.readinessProbe?.periodSeconds));
  expect(pod.terminationGracePeriodSeconds).toBeGreaterThan(seconds + shutdownLimits.shutdownMilliseconds / 1_000);
});

it('The server runs without privileges, with a read-only file system and settings that it knows', () => {
  expect(pod.securityContext).toMatchObject({ runAsNonRoot: true });
  expect(container?.securityContext).toMatchObject({ readOnlyRootFilesystem: true, allowPrivilegeEscalation: false });
  const names = container?.env?.map(({ name }) => name) ?? [];
  expect(names).toContain('REDIS_URL');
  expect(names.filter((name) => !variableNames.includes(name))).toEqual(['REDIS_PASSWORD']);
});

it('The server takes the addresses of clients from the ingress', () => {
  expect(container?.env).toContainEqual({ name: 'TRUST_PROXY', value: '1' });
});

/** Kubernetes replaces `$(NAME)` by a variable that comes earlier. Each secret has its own name and key as its value. */
function expanded({ env = [], args = [] }: Partial<Container> = {}) {
  const variables: Record<string, string> = {};
  const expand = (text: string) => text.replace(/\$\((\w+)\)/g, (whole, name) => variables[name] ?? whole);
  for (const { name, value = '', valueFrom: { secretKeyRef: secret } = {} } of env)
    variables[name] = secret ? `${secret.name}.${secret.key}` : expand(value);
  return { variables, command: args.map(expand).join(' ') };
}

it('Redis asks for the password that its probe and the replicas have, and admits only their pods', () => {
  const [replica, redis] = manifests.filter(isServer).map(({ spec }) => spec?.template);
  const { command, variables } = expanded(redis?.spec?.containers[0]);
  const password = 'tideline-redis.password';

  expect(command).toContain(`--requirepass ${password}`);
  expect(variables.REDISCLI_AUTH).toBe(password);
  expect(parseRedisUrl(expanded(container).variables.REDIS_URL ?? '')).toMatchObject({ credentials: { password } });
  expect(manifests.find(({ kind }) => kind === 'NetworkPolicy')).toMatchObject({
    spec: {
      podSelector: { matchLabels: redis?.metadata?.labels },
      ingress: [{ from: [{ podSelector: { matchLabels: replica?.metadata?.labels } }], ports: [{ port: 6379 }] }],
    },
  });
});

/**
 * Vitest reads each imported name through a getter in a hash table, so V8 inlines no call between modules. Once a
 * module has run, this plugin turns its exports into plain properties.
 */
import type { Plugin } from 'vitest/config';

// In a circle of imports, an export may lack its value so far.
// V8 gives an object fast properties when it serves as a prototype.
const ending = `
for (const [name, value] of Object.entries(__vite_ssr_exports__))
  if (value !== undefined) Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true });
for (const _ in Object.create(__vite_ssr_exports__)) break;
`;

export const plainExports: Plugin = {
  name: 'plain-exports',
  enforce: 'post',
  transform(code, path) {
    // A variable needs its getter.
    if (!path.endsWith('.ts') || /^export let /m.test(code)) return undefined;
    return { code: code + ending, map: null };
  },
};

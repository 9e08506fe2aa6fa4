/** Finds the SDL in a module of JavaScript or TypeScript, and in the result of an introspection query. */
import { buildClientSchema, isTypeSystemDefinitionNode, isTypeSystemExtensionNode, parse, printSchema } from 'graphql';
import { asError } from '../../../common/as-error.ts';

/** Comments and strings are matched too, so that a backquote in one of them begins no template. */
const tokens = /\/\/.*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`((?:\\[\s\S]|[^`\\])*)`/g;

const blank = (text: string): string => text.replace(/[^\n]/g, ' ');

/**
 * The templates with SDL, each at its line and column, so that notes name the places in the module.
 * @throws {Error} there is none
 */
export function sdlOfModule(code: string, name: string): string {
  let sdl = '';
  for (const { 1: template, index } of code.matchAll(tokens)) {
    // An interpolation brings in other documents, whose files the user names too.
    const text = template?.replace(/\\[\s\S]|\$\{[^}]*\}/g, (part) =>
      part.startsWith('$') ? blank(part) : part.slice(1),
    );
    const isTagged = /(?:\b(?:gql|graphql)\(?|\/\* ?GraphQL ?\*\/)\s*$/.test(
      code.slice(Math.max(index - 40, 0), index),
    );
    if (text === undefined || template === undefined || !isSdl(text, isTagged || text.startsWith('#graphql'))) continue;
    sdl += blank(code.slice(sdl.length, index + 1)) + text.padEnd(template.length);
  }
  if (sdl === '')
    throw new Error(`${name} has no template with SDL: print your schema into a .graphql file, and name that`);
  return sdl;
}

/** A marked template with a syntax error counts, so that the error is reported. */
function isSdl(text: string, isMarked: boolean): boolean {
  try {
    return parse(text).definitions.some((node) => isTypeSystemDefinitionNode(node) || isTypeSystemExtensionNode(node));
  } catch {
    return isMarked && text.trim() !== '';
  }
}

/** Whether a text begins as the JSON of `{ __schema }` does, perhaps within `data`. */
export const isIntrospection = (head: string): boolean => /^\s*\{\s*(?:"data"\s*:\s*\{\s*)?"__schema"/.test(head);

/** @throws {Error} the result is incomplete */
export function sdlOfIntrospection(json: string, name: string): string {
  try {
    const result = JSON.parse(json);
    return printSchema(buildClientSchema(result.data ?? result, { assumeValid: true }));
  } catch (cause) {
    throw new Error(
      `${name} is no complete result of an introspection query: ${asError(cause).message.slice(0, 200)}`,
      { cause },
    );
  }
}

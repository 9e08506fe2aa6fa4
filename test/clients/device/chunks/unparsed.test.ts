/** What the first chunk makes of a document, compared with graphql-js. */
import { getOperationAST, parse, print, stripIgnoredCharacters, visit } from 'graphql';
import { expect, it } from 'vitest';
import { compactTextOf } from '../../../../clients/client/api/compact-text.ts';
import { operationOf } from '../../../../clients/client/api/operations.ts';
import { outlineOf } from '../../../../clients/client/api/outline.ts';
import { seed } from '../../../seed.ts';
import { Random } from '../../../simulation/random.ts';

const names = ['a', 'query', 'mutation', 'subscription', 'fragment', '_b1'];
const gaps = [' ', ',', '\n', ' # } mutation ( " \n'];
const texts = ['""', '"} mutation {"', '"\\" ( #"', '"\\\\"', '"é\\n"'];
const literals = [...texts, '1', '-1.5e3', 'true', 'null', 'OPEN', '[]', '{}'];

function drawDocument(random: Random): string {
  const words = (...parts: string[]) => parts.map((part) => part + random.pick(gaps)).join('');
  const maybe = (draw: () => string) => (random.fraction() < 0.4 ? draw() : '');
  const some = (draw: () => string) => words(draw(), maybe(draw), maybe(draw));
  const name = () => random.pick(names);
  const constant = (): string => maybe(() => `[{${name()}: ${constant()}}]`) || random.pick(literals);
  const args = (value: () => string) => maybe(() => `(${some(() => words(name(), ':', value()))})`);
  const value = () => maybe(() => `$${name()}`) || constant();
  const directives = (of = value) => maybe(() => some(() => `@${name()}${args(of)}`));
  const selections = (depth: number): string => `{${some(() => selection(depth))}}`;
  const selection = (depth: number) => {
    const inner = depth < 3 ? maybe(() => selections(depth + 1)) : '';
    if (random.fraction() < 0.7)
      return words(
        maybe(() => `${name()}:`),
        name(),
        args(value),
        directives(),
        inner,
      );
    return words('...', inner ? maybe(() => 'on Type') : name(), directives(), inner);
  };
  const variable = () =>
    words(
      `$${name()}:`,
      random.pick(['Int', '[ID!]!']),
      maybe(() => `= ${constant()}`),
      directives(constant),
    );
  const operation = (own: string) =>
    words(
      random.pick(['query', 'mutation', 'subscription']),
      own,
      maybe(() => `(${some(variable)})`),
      directives(),
      selections(0),
    );
  const fragment = () => words('fragment', name(), 'on Type', directives(), selections(0));
  const first = maybe(() => selections(0)) || operation(maybe(() => 'query'));
  return words(
    maybe(fragment),
    first,
    maybe(() => operation('mutation')),
    maybe(fragment),
  );
}

const random = new Random(seed);
const documents = Array.from({ length: 300 }, () => drawDocument(random));

it('writes a parsed document with the tokens that graphql-js prints', () => {
  const tokensOf = (text: string) => stripIgnoredCharacters(text).replaceAll(/(^|\})query\{/g, '$1{');
  for (const document of documents.map((text) => parse(text)))
    expect(tokensOf(compactTextOf(document))).toBe(tokensOf(print(document)));
});

it('sends early just the operations that graphql-js takes for queries', () => {
  for (const text of [...documents, 'query A { a(b: """ \\""" ) } mutation mutation { """) }'])
    for (const operationName of [undefined, 'query', 'mutation']) {
      const expected = getOperationAST(parse(text), operationName)?.operation;
      const { kind, early } = operationOf(undefined, text, {}, { operationName });
      expect([kind, early !== undefined], text).toEqual([expected ?? 'query', expected === 'query']);
    }
});

it('finds each response key that has a selection', () => {
  for (const text of documents) {
    const keys: string[] = [];
    visit(parse(text), {
      Field: ({ alias, name, selectionSet }) => void (selectionSet && keys.push((alias ?? name).value)),
    });
    expect(new Set([...outlineOf(text).objectKeys].filter((key) => names.includes(key))), text).toEqual(new Set(keys));
  }
});

/** The pages of docs/internals have one shape, so that an engineer who is new here finds a way into each. */
import { describe, expect, it } from 'vitest';
import { projectFiles } from './tidy/source-files.ts';

const pages = projectFiles().filter(({ path }) => /^docs\/internals\/(?!README).*\.md$/.test(path));

const withoutCode = (text: string) => text.replaceAll(/^( *)```[\s\S]*?^\1```$/gm, '');

/** A line that states a rule begins with the rule's number, whatever marks surround it. */
const statesRule = /^[\s>]*(?:[-*|]\s*)?(?:#+\s+)?\*{0,2}[A-Z]\d{1,3}(?:\*{0,2}\.|\.?\*\*|:|\s*\|)/;
const hasTitle = /^(?:- )?\*\*[A-Z]\d{1,3}\. \S+ [^*]+\.\*\*/;

it('there are pages', () => {
  expect(pages.map(({ path }) => path)).toContain('docs/internals/protocol.md');
});

describe.each(pages)('$path', ({ text }) => {
  const prose = withoutCode(text);

  it('begins with the problem, a worked example and the files', () => {
    const [opening = '', ...sections] = prose.split(/^## /m);
    const headings = sections.map((section) => section.split('\n', 1)[0]);

    expect(opening).toMatch(/^# .+\n\n\S/);
    expect(headings.slice(0, 2)).toEqual(['Example', 'Files']);
  });

  it('gives each numbered rule a title, as in "**V1. A device shows only whole versions.**"', () => {
    const rules = prose.split('\n').filter((line) => statesRule.test(line));

    expect(rules.filter((line) => !hasTitle.test(line))).toEqual([]);
  });
});

import { relative, sep } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { longestFirst, secondsOf } from './times.ts';

/** Starts the longest files first, so that no worker runs alone at the end. Vitest knows no times in a fresh clone. */
export class Sequencer extends BaseSequencer {
  override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    const files = (await super.sort(specifications)).map((specification) => {
      const path = relative(this.ctx.config.root, specification.moduleId).replaceAll(sep, '/');
      return { specification, project: specification.project.name, seconds: secondsOf(path) };
    });
    return longestFirst(files).map(({ specification }) => specification);
  }
}

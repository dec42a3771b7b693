/** Starts the longest files first, so that no worker runs alone at the end. A fresh clone lacks the cache by which Vitest does that. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import durations from './durations.json' with { type: 'json' };

const secondsByFile = new Map<string, number>(Object.entries(durations));

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { projects, config } = this.ctx;
    const seconds = ({ moduleId }: TestSpecification): number =>
      secondsByFile.get(relative(config.root, moduleId)) ?? 0;
    // A worker is reused only if the next file is of the same project.
    const rank = ({ project }: TestSpecification): number => projects.indexOf(project);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b) || seconds(b) - seconds(a));
  }
}

/** Starts the longest files first, so that no worker runs alone at the end. A fresh clone lacks the cache by which Vitest does that. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import durations from './durations.json' with { type: 'json' };

const secondsByFile = new Map<string, number>(Object.entries(durations));
const unlistedSeconds = 120;

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // A worker is reused only if the next file is of the same project.
    const rank = ({ project }: TestSpecification): number => this.ctx.projects.indexOf(project);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b) || this.#seconds(b) - this.#seconds(a));
  }

  /** Deals the files by their durations, so that the shards take about equally long. */
  override async shard(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { index = 1, count = 1 } = this.ctx.config.shard ?? {};
    return files
      .toSorted((a, b) => this.#seconds(b) - this.#seconds(a) || a.moduleId.localeCompare(b.moduleId, 'en'))
      .filter((_, at) => at % count === index - 1);
  }

  /** An unlisted file is short or new. A new file that starts last would run alone, so one that may be long starts early. */
  #seconds({ moduleId, project }: TestSpecification): number {
    const mayBeLong = moduleId.includes('.slow.') || !['unit', 'e2e'].includes(project.name);
    return secondsByFile.get(relative(this.ctx.config.root, moduleId)) ?? (mayBeLong ? unlistedSeconds : 0);
  }
}

/** Decides on each request of a test's clients about a container, while the request is held. */

import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Notice } from '../../base/notice.ts';
import { isWithin } from '../../base/paths.ts';
import { endsTest, type Qualifier, qualifier, type WarningPolicy } from '../../base/qualifier.ts';
import { tryOr } from '../../base/try-or.ts';
import { isAlive, type ListedContainer, type Mount } from '../../supervisor/containers/container.ts';
import type { ContainerRequest } from '../../supervisor/containers/owned-containers.ts';
import { realPath } from '../../supervisor/control/path.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { holdsData, mountConflict, mountRefusal, takeoverRefusal, takeoverWarning } from './container-rules.ts';
import { type DevelopmentRun, holderOf, unknownHoldingsText } from './development.ts';

export interface ContainerSurroundings {
  /** The Procfile of the test, or null. */
  readonly procfile: string | null;
  readonly stateDir: string;
  /** Resolves to the runs of `start` as they are now. */
  development(): Promise<readonly DevelopmentRun[]>;
  readonly policy: WarningPolicy;
  report(item: Qualifier): void;
}

export class ContainerCheck {
  readonly #around: ContainerSurroundings;
  /** The ids of the containers that the test has started or taken over. */
  readonly #own = new Set<string>();
  /** The ids and Compose services of those that it has taken over. They have been running beside the other containers. */
  readonly #takenOver = new Set<string | null>();

  constructor(around: ContainerSurroundings) {
    this.#around = around;
  }

  /** Resolves to the refusal, to an unreported warning that ends the test, or to null if the request may reach the engine. Never rejects. */
  async refusalOf(spec: ProcessSpec, request: ContainerRequest): Promise<Notice | null> {
    const { verb, container } = request;
    const { id, name, composeService } = container;
    const isHarmless = verb === 'logs' || verb === 'wait' || (verb === 'start' && isAlive(container));
    if (isHarmless || this.#own.has(id)) return null;

    const runs = await this.#around.development();
    const holder = holderOf(runs, ({ containers }) => containers.includes(id));
    if (holder !== null)
      return takeoverRefusal(spec.entry, name, `which ${holder.name} of clusterctl start (process ${holder.pid}) uses`);

    if (verb === 'use') return null;
    if (isAlive(container)) {
      const unknown = unknownHoldingsText(runs);
      if (unknown !== null) return takeoverRefusal(spec.entry, name, `which may be that of development; ${unknown}`);
      const takeover = qualifier('taken-over', takeoverWarning(spec.entry, name));
      if (endsTest(takeover, this.#around.policy)) return takeover;
      this.#around.report(takeover);
      this.#own.add(id);
      this.#takenOver.add(id).add(composeService ?? id);
      return null;
    }

    if (verb !== 'start' && verb !== 'restart') return null;
    const mayShare = spec.shareData === true || this.#takenOver.has(composeService);
    const refusal = mayShare ? null : await this.#mountRefusal(spec, request, runs);
    if (refusal === null) this.#own.add(id);
    return refusal;
  }

  async #mountRefusal(
    { entry }: ProcessSpec,
    { container, engine }: ContainerRequest,
    runs: readonly DevelopmentRun[],
  ): Promise<string | null> {
    const { volumes, anonymousVolumes, folders } = container;
    if (volumes.length + anonymousVolumes.length + folders.length === 0) return null;
    const listing = await engine.list();
    if (!listing.ok) return `${entry}: cannot tell whether a running container has its volumes: ${listing.error}`;

    const stateDir = realPath(this.#around.stateDir);
    const withData = (other: ListedContainer): ListedContainer => {
      // A step or a command of the test may have started a container on the state folder.
      const isOfDevelopment = holderOf(runs, ({ containers }) => containers.includes(other.id)) !== null;
      const mounts = dataMounts(other.mounts).filter(
        ({ type, name }) => type === 'volume' || isOfDevelopment || !isWithin(stateDir, name),
      );
      return { ...other, mounts };
    };
    const others = listing.value.filter(({ id, isAlive }) => isAlive && !this.#own.has(id)).map(withData);
    const own = dataMounts(listing.value.find(({ id }) => id === container.id)?.mounts ?? []);

    const conflict = mountConflict(own, others, projectRoots(this.#around.procfile));
    return conflict && mountRefusal(entry, conflict);
  }
}

/** Whether a test is refused if a container outside it has this mount too, unless its entry sets `shareData`. */
export function isExclusive(mount: Mount, procfile: string | null): boolean {
  return dataMounts([mount]).some((one) => holdsData(one, projectRoots(procfile)));
}

function projectRoots(procfile: string | null): readonly string[] {
  return [process.cwd(), ...(procfile === null ? [] : [dirname(procfile)])].map(realPath);
}

/** Leaves out sockets and single files, and resolves links. */
function dataMounts(mounts: readonly Mount[]): readonly Mount[] {
  // The engine creates a missing folder. The sockets of its virtual machine cannot be examined from the host.
  const isFolder = (path: string): boolean => tryOr(() => statSync(path).isDirectory(), !path.endsWith('.sock'));
  return mounts.flatMap((mount) => {
    if (mount.type === 'volume') return mount;
    return isFolder(mount.name) ? { ...mount, name: realPath(mount.name) } : [];
  });
}

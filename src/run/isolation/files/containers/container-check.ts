/** Decides on each request of a test's clients about a container, while the request is held. */

import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Notice } from '../../../../base/notices/notice.ts';
import { qualifier } from '../../../../base/notices/qualifier.ts';
import { isWithin, movedPath } from '../../../../base/paths.ts';
import { tryOr } from '../../../../base/try-or.ts';
import { resolveLinks } from '../../../../faults/disk/folder.ts';
import { isAlive, type ListedContainer, type Mount } from '../../../../supervisor/containers/container.ts';
import type { ContainerRequest } from '../../../../supervisor/containers/owned-containers.ts';
import type { FolderMove } from '../../../../supervisor/control/protocol.ts';
import type { ProcessSpec } from '../../../../supervisor/process/spec.ts';
import { hasAddress, type Service } from '../../../../supervisor/services/service.ts';
import { type DevelopmentRun, holderOf, unknownHoldingsText } from '../../servers/development.ts';
import {
  dependencyRefusal,
  handStartedRefusal,
  holdsData,
  mountConflict,
  mountRefusal,
  stopCommandRefusal,
  takeoverRefusal,
} from './container-rules.ts';

export interface ContainerSurroundings {
  /** The Procfile of the test, or null. */
  readonly procfile: string | null;
  readonly stateDir: string;
  /** Whether the state folder was missing or empty before the test. */
  readonly isStateDirNew: boolean;
  services(): readonly Pick<Service, 'addresses'>[];
  /** Resolves to the runs of `start` in their current state. */
  development(): Promise<readonly DevelopmentRun[]>;
  /** Judges the data at rest in the writable mounts of a container. */
  oldDataRefusal(spec: ProcessSpec, folders: readonly string[]): Notice | null;
}

export class ContainerCheck {
  readonly #around: ContainerSurroundings;
  /** The ids of the containers that the test has started or taken over. */
  readonly #own = new Set<string>();
  /** The ids and Compose services of the containers that the test has taken over. Those containers have been running beside the other containers. */
  readonly #takenOver = new Set<string | null>();

  constructor(around: ContainerSurroundings) {
    this.#around = around;
  }

  /** Resolves to the refusal, which may be an unreported blocker, or to null if the request may reach the engine. Never rejects. */
  async refusalOf(spec: ProcessSpec, request: ContainerRequest): Promise<Notice | null> {
    const { verb, container } = request;
    const { id, name, composeService } = container;
    const isHarmless = verb === 'logs' || verb === 'wait' || (verb === 'start' && isAlive(container));
    if (isHarmless || this.#own.has(id)) return null;

    const runs = await this.#around.development();
    const holder = holderOf(runs, ({ containers }) => containers.includes(id));
    if (holder !== null)
      return this.#refusalFor(spec, request, `which ${holder.name} of clusterctl start (process ${holder.pid}) uses`);

    if (verb === 'use' || verb === 'depend') return null;
    if (isAlive(container)) {
      const unknown = unknownHoldingsText(runs);
      if (unknown !== null) return this.#refusalFor(spec, request, `which may be that of development; ${unknown}`);
      if (request.isOfStopCommand === true) return null;
      if (spec.shareData !== true) return qualifier('taken-over', handStartedRefusal(spec.entry, name));
      this.#own.add(id);
      this.#takenOver.add(id).add(composeService ?? id);
      return null;
    }

    if (verb !== 'start' && verb !== 'restart') return null;
    const mayShare = spec.shareData === true || this.#takenOver.has(composeService);
    const refusal = mayShare
      ? null
      : ((await this.#mountRefusal(spec, request, runs)) ?? this.#around.oldDataRefusal(spec, container.folders));
    if (refusal === null) this.#own.add(id);
    return refusal;
  }

  /** Returns the refusal of a request about a container of development, or null. `holder` says whose the container is. */
  #refusalFor({ entry }: ProcessSpec, request: ContainerRequest, holder: string): string | null {
    const { verb, container, isGuessed = false } = request;
    if (request.isOfStopCommand === true) return stopCommandRefusal(entry, verb, container.name, holder);
    if (verb !== 'depend') return takeoverRefusal(entry, container.name, holder);
    const isDeclared = container.published.some((address) =>
      this.#around.services().some((service) => hasAddress(service, address)),
    );
    return isDeclared ? null : dependencyRefusal(entry, container, holder, isGuessed);
  }

  async #mountRefusal(
    { entry }: ProcessSpec,
    { container, engine }: ContainerRequest,
    runs: readonly DevelopmentRun[],
  ): Promise<string | null> {
    const { volumes, anonymousVolumes, folders } = container;
    if (volumes.length + anonymousVolumes.length + folders.length === 0) return null;
    const [listing, storage] = await Promise.all([engine.list(), engine.volumeStorage()]);
    const unknown = (error: string) => `${entry}: cannot tell whether a running container has its volumes: ${error}`;
    if (!listing.ok) return unknown(listing.error);
    if (!storage.ok) return unknown(storage.error);

    const stateDir = resolveLinks(this.#around.stateDir);
    const realMounts = (mounts: readonly Mount[], move?: FolderMove): readonly Mount[] =>
      dataMounts(
        mounts
          .map((mount) => ({ ...mount, ...(mount.type === 'volume' && storage.value.get(mount.name)) }))
          .map((mount) => ({ ...mount, name: movedPath(mount.name, move) })),
      );
    const withData = (other: ListedContainer): ListedContainer => {
      const run = runs.find((candidate) => holderOf([candidate], ({ containers }) => containers.includes(other.id)));
      // A step or a command of the test may have started a container on the state folder.
      const mounts = realMounts(other.mounts, run?.moved).filter(
        ({ type, name }) => type === 'volume' || run !== undefined || !isWithin(stateDir, name),
      );
      return { ...other, mounts };
    };
    const comesBack = (id: string): boolean =>
      runs.some((run) =>
        holderOf([run], ({ name, containers }) => containers.includes(id) && run.faulted?.includes(name) === true),
      );
    const others = listing.value
      .filter(({ id, isAlive }) => (isAlive || comesBack(id)) && !this.#own.has(id))
      .map(withData);
    const own = realMounts(listing.value.find(({ id }) => id === container.id)?.mounts ?? []);

    const conflict = mountConflict(
      own,
      others,
      projectRoots(this.#around.procfile),
      this.#around.isStateDirNew ? stateDir : null,
    );
    return conflict && mountRefusal(entry, conflict);
  }
}

/** Whether a test is refused if a container outside the test has this mount too, unless the test's entry sets `shareData`. */
export function isExclusive(mount: Mount, procfile: string | null): boolean {
  return dataMounts([mount]).some((one) => holdsData(one, projectRoots(procfile)));
}

function projectRoots(procfile: string | null): readonly string[] {
  return [process.cwd(), ...(procfile === null ? [] : [resolve(dirname(procfile))])].map(resolveLinks);
}

/** Leaves out sockets and single files, and gives folders their real path, in its real case. */
function dataMounts(mounts: readonly Mount[]): readonly Mount[] {
  // The engine creates a missing folder. The sockets of the engine's virtual machine cannot be examined from the host.
  const isFolder = (path: string): boolean => tryOr(() => statSync(path).isDirectory(), !path.endsWith('.sock'));
  return mounts.flatMap((mount) => {
    if (mount.type === 'volume') return mount;
    return isFolder(mount.name) ? { ...mount, name: resolveLinks(mount.name) } : [];
  });
}

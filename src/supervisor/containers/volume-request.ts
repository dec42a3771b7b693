/** Tells which volumes a client's request would remove. */
import type { DockerEngine } from './docker-engine.ts';
import type { EngineRequest } from './request-reader.ts';

/** Any request of a test's client, as far as volumes are concerned. */
export interface VolumeRequest {
  /** Empty for most requests. */
  readonly removedVolumes: readonly string[];
  readonly engine: DockerEngine;
}

/** Never rejects. With `v`, the removal of a container includes the container's anonymous volumes. */
export async function volumeRequestOf(
  { method, path, query }: EngineRequest,
  engine: DockerEngine,
): Promise<VolumeRequest> {
  const [, type, reference = ''] = (method === 'DELETE' && /^\/(volumes|containers)\/([^/]+)$/.exec(path)) || [];
  if (type === 'volumes') return { removedVolumes: [reference], engine };
  const found =
    type === 'containers' && /(?:^|&)v=(?:1|true)(?:&|$)/i.test(query) ? await engine.inspect(reference) : null;
  return { removedVolumes: (found?.ok && found.value?.anonymousVolumes) || [], engine };
}

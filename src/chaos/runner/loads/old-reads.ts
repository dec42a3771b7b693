import type { Connection } from '../../load/workloads/plan.ts';

/** Discards what a node reads while it is absent, because a removed member may keep serving its old copy. */
export function withoutOldReads(connection: Connection, isAbsent: () => boolean): Connection {
  return {
    async ask(request) {
      const wasAbsent = isAbsent();
      const reply = await connection.ask(request);
      const isOld = request.type === 'read' && reply.type === 'ok' && (wasAbsent || isAbsent());
      return isOld ? { type: 'refused', reason: 'the response is ignored, because the member may be removed' } : reply;
    },
    close: () => connection.close(),
  };
}

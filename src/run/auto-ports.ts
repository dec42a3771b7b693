/** Replaces `--base-port auto` by the ports of the checkout, for a run that is about to start. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isWarning, warning } from '../base/notice.ts';
import { err, ok, type Result } from '../base/result.ts';
import { portsOf } from '../supervisor/config/ports.ts';
import { knownClustersFolder } from '../supervisor/etcd/known-clusters.ts';
import { autoBasePortMin, type Spec } from '../supervisor/plan.ts';
import { reserveBasePort } from '../supervisor/ports/checkout-ports.ts';
import { assignedPorts } from '../supervisor/ready/checked-addresses.ts';
import { procfileOf, stateDirOf } from './options.ts';
import { planRun, type RunPlan } from './plan.ts';
import { planAll, withAll } from './planned-specs.ts';
import type { Reader } from './read-config.ts';
import type { Refusal } from './report.ts';

/** Reserves ports for all entries, including those that the run leaves out. Other plans are returned unchanged. */
export async function withAutoPorts(plan: RunPlan, reader: Reader): Promise<Result<RunPlan, Refusal>> {
  const { options, config } = plan;
  if (options.basePort !== 'auto') return ok(plan);
  const whole = planAll(withAll(options), {}, () => {}, config);
  const specs = (whole.ok ? whole.value : plan.planned).all;
  const fixedOf = (spec: Spec) => assignedPorts(portsOf(config, { ...spec, port: null }));
  const offsets = specs
    .flatMap((spec) => assignedPorts(portsOf(config, spec)).filter((port) => !fixedOf(spec).includes(port)))
    .map((port) => port - autoBasePortMin);
  if (offsets.length === 0) return ok(plan);
  const file = procfileOf(options);
  const request = {
    procfile: join(realpathSync(dirname(file)), basename(file)),
    offsets,
    fixedPorts: specs.flatMap(fixedOf),
  };
  const clusters = knownClustersFolder(process.env);
  const folder = join(clusters === null ? stateDirOf(options) : dirname(clusters), 'ports');
  const basePort = await reserveBasePort(request, folder, (message) => reader.report(warning(message)));
  if (!basePort.ok) {
    reader.report(basePort.error);
    return err('failed');
  }
  // The first plan has reported the warnings.
  const report: Reader['report'] = (notice) => isWarning(notice) || reader.report(notice);
  return planRun({ ...options, basePort: basePort.value }, { ...reader, report });
}

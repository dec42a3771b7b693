/** `clusterctl check --platform` tries each feature that depends on the machine. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { featureText, machineText } from '../../base/system/platform.ts';
import { loopbackProxyWarning } from '../../run/addresses/loopback-proxy.ts';
import { diskFaults, droppedPackets, linkFaults, platformWith, terminals } from '../../run/faults/features.ts';
import { openTapProgram, tapChoiceProblem } from '../../run/faults/open-relay.ts';
import { openCProgram } from '../../run/programs/c-program.ts';
import { programsFolder } from '../../run/programs/programs.ts';
import { tryTerminal } from '../../supervisor/process/on-terminal.ts';
import { exitCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';
import { type OutputValues, printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';

export async function checkPlatform(flags: OutputValues): Promise<number> {
  const problem = tapChoiceProblem();
  if (problem !== null) {
    complain(problem);
    return exitCode.failed;
  }
  const programs = await Promise.all([
    openTapProgram('tap'),
    openCProgram(programsFolder, 'tap-drop'),
    openCProgram(programsFolder, 'disk-tracer'),
  ]);
  for (const program of programs) if (program.ok) program.value.close();
  const [tap, dropper, tracer] = programs;
  const platform = platformWith([
    linkFaults(tap),
    droppedPackets(dropper),
    diskFaults(tracer),
    terminals(await tryTerminal()),
  ]);
  const proxyWarning = loopbackProxyWarning(process.env);
  if (proxyWarning !== null) warn(qualifier('http-proxy', proxyWarning));
  const lines = platform.features.flatMap((feature) => [
    featureText(feature),
    ...(feature.state === 'available' ? [] : [`  reason: ${feature.reason}`, `  remedy: ${feature.remedy}`]),
  ]);
  return printResult(flags, { version: 1, ...platform }, [machineText(platform), ...lines]);
}

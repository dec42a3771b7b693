/** A search that cannot ask about another machine. The host is only a text here: nothing runs. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { runSearch } from '../../../src/chaos/run-search.ts';
import { redactorOf } from '../../../src/chaos/runner/options/secrets.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import type { SearchRequest } from '../../../src/chaos/search/search.ts';
import type { ExploreScreen } from '../../../src/cli/explore-screen.ts';
import { HostConsent } from '../../../src/cli/host-consent.ts';

it('in CI, another machine is a warning, which with failOnWarnings ends the search before its first run', async () => {
  vi.stubEnv('CI', 'true');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { signal } = new AbortController();
  const consent = new HostConsent(['allowed.invalid'], {} as ExploreScreen, signal);
  const hosts = ['allowed.invalid', 'other.invalid'].map((host) => ({ host, source: 'DATABASE_URL' }));
  const ofConfiguredHosts = await consent.ask(hosts);
  const scenario = parseScenario('s.yaml', 'cluster: {}');
  if (!scenario.ok || ofConfiguredHosts === 'declined') throw new Error('not prepared');

  const subject = { file: 's.yaml', text: '', scenario: scenario.value, flags: { procfile: null } };
  const warn = vi.fn();
  const policy = { failOnWarnings: true, acceptWarnings: [] };
  // The request has no folder, so any run would throw.
  const request = {
    subject,
    redactor: redactorOf(subject, null),
    policy,
    ofConfiguredHosts,
    warn,
    interrupted: signal,
    forMs: 1_000,
    jobs: 1,
  };

  expect(await runSearch(request as unknown as SearchRequest)).toMatchObject({
    value: {
      outcome: 'inconclusive',
      summary: expect.stringContaining('other-host'),
      qualifiers: [{ code: 'other-host' }],
    },
  });
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/^blocker: not on this machine: other.invalid \(DATABASE_URL\)\./)],
  ]);
});

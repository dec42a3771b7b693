/** Messages that lead to the flag, setting or command that was meant. */
import { expect, it } from 'vitest';
import { needsGit } from '../../support/machine/git.ts';
import { project } from '../supervisor/shell-project.ts';

it('start and init name the setting for a variable of overmind', async () => {
  const { write, succeed } = project();
  write('Procfile', 'web: true');
  write('.overmind.env', 'OVERMIND_AUTO_RESTART=web\nOVERMIND_STOP_SIGNALS=web=INT\nOVERMIND_IGNORED_PROCESSES=jobs');
  for (const command of ['start --env-rules overmind --base-port auto', 'init'])
    expect(await succeed(`clusterctl ${command}`)).toMatch(/restart: always.*stopSignal.*autostart: false/s);
});

it('a second run of one Procfile through a link gets a warning, and logs -f FILE a hint', async () => {
  const { write, succeed, bash } = project();
  await succeed('mkdir config; ln -s config/Procfile.dev Procfile');
  write('config/Procfile.dev', 'web: sleep 1000\njob: true');
  await succeed('clusterctl start --detach --base-port auto web');
  expect(await succeed('clusterctl start -f config/Procfile.dev --set-ports=false job')).toMatch(
    /warning: .*runs the same file as Procfile/,
  );
  expect((await bash('clusterctl logs -f config/Procfile.dev')).all).toContain('--procfile config/Procfile.dev');
});

it('start says so if git cannot tell whether it tracks the state folder', async (context) => {
  needsGit(context);
  const { write, succeed } = project();
  write('Procfile', 'web: true');
  await succeed('mkdir .git .clusterctl; touch .clusterctl/ca.key');
  expect(await succeed('clusterctl start --base-port auto')).toMatch(/warning: .*gets no \.gitignore/);
});

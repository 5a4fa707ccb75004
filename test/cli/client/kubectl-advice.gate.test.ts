import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { commands } from '../../../cli/command-table.ts';
import {
  includesFlag,
  kubectlCommands,
  kubectlFlags,
  kubectlOnlyFlags,
} from '../../../cli/kubectl-names.ts';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

it.each([
  ['top pod web', 'unknown command "top"'],
  ['-n shop exec web', 'unknown command "exec"'],
  ['rollout pause deploy/web', 'unknown command "rollout pause"'],
  ['set env deploy/web A=1', 'unknown command "set env"'],
  ['create secret docker-registry a', 'unknown command "create secret docker-registry"'],
  ['config use-context prod', 'unknown command "config use-context"'],
  ['cluster-info dump', 'unknown command "cluster-info dump"'],
  ['logs web --all-pods', 'unknown flag: --all-pods'],
  ['delete -k base', 'unknown flag: -k'],
  ['apply view-last-applied cm/a', 'apply has no subcommands'],
  ['delete pods --now', 'unknown flag: --now'],
  ['delete -f a.yaml -l a=b', '-f does not take a selector'],
  [
    'create job a',
    'create builds a configmap, deployment, namespace, secret or serviceaccount, but no "job"',
  ],
  ['run a --image=b --rm', 'unknown flag: --rm'],
  ['get pods --show-kind', 'unknown flag: --show-kind'],
  ['--token secret get pods', 'unknown flag: --token'],
  ['get pods -o go-template={{.kind}}', 'unknown output format: go-template'],
])('frontdesk %s points to kubectl', async (line, problem) => {
  expect(await runCli([...line.split(' '), '--kubeconfig=/a b/config'])).toEqual({
    code: 2,
    stdout: '',
    stderr: `frontdesk: ${problem}; use kubectl for this, after you run:\n  export KUBECONFIG='/a b/config'\n`,
  });
});

it("the export line names the server's kubeconfig if KUBECONFIG is empty", async () => {
  process.env['KUBECONFIG'] = '';
  useFiles({ 'frontdesk-data/kubeconfig': '' });
  expect((await runCli(['top'])).stderr).toContain(resolve('frontdesk-data', 'kubeconfig'));
});

it('the advice names no file if the directory has no kubeconfig of a server', async () => {
  process.env['KUBECONFIG'] = '';
  useFiles({});
  expect((await runCli(['get', 'ns', '--server', 'x'])).stderr).toMatch(
    /use kubectl for this, after you set KUBECONFIG to your cluster's kubeconfig\n$/,
  );
});

it('there is no export line if KUBECONFIG already names the cluster', async () => {
  process.env['KUBECONFIG'] = '/a b/config';
  expect((await runCli(['delete', 'pods', '--now'])).stderr).toBe(
    'frontdesk: unknown flag: --now; use kubectl for this\n',
  );
});

it('a flag that kubectl lacks too gets a suggestion instead', async () => {
  expect((await runCli(['get', 'pods', '--sortby=a'])).stderr).toBe(
    'frontdesk: unknown flag: --sortby; did you mean --sort-by?\n',
  );
});

it("the tables have every command and flag of kubectl's help", async () => {
  const kubectl = await Kubectl.newest('/dev/null', tmpdir());
  const listed = async (pattern: RegExp, ...args: string[]) =>
    (await kubectl.run(args)).stdout.match(pattern) ?? ['no match'];
  const known = ['kubectl', 'alpha', ...kubectlCommands, ...Object.keys(commands)];
  expect(known).toEqual(expect.arrayContaining(await listed(/(?<=^ {2})[a-z-]+/gm, '--help')));
  for (const [command, flags] of Object.entries(kubectlFlags)) {
    const args = command === 'global' ? ['options'] : [command, '--help'];
    const names = await listed(/(?<=^ {4}(?:-., )?)--?[\w-]+/gm, ...args);
    expect(names.filter((name) => !includesFlag(flags, name))).toEqual([]);
  }
  for (const [command, missing] of Object.entries(kubectlOnlyFlags)) {
    const own = Object.keys(await commands[command].flags()).map((name) => `--${name}`);
    const subcommands = Object.keys((await commands[command].subcommands?.()) ?? {});
    for (const words of subcommands.length === 0 ? [[]] : subcommands.map((name) => [name])) {
      const names = await listed(/(?<=^ {4}(?:-., )?)--[\w-]+/gm, command, ...words, '--help');
      expect(names.filter((name) => !includesFlag([...own, ...missing], name))).toEqual([]);
    }
  }
});

it('there is no export line if --context names the cluster', async () => {
  process.env['KUBECONFIG'] = '';
  expect((await runCli(['top', '--context=prod'])).stderr).toMatch(/use kubectl for this\n$/);
});

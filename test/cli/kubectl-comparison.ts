// Runs each command line with the real kubectl and with frontdesk, each in a namespace of its own,
// and compares the output, the errors and the stored objects.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kubectl } from '../support/programs/kubectl.ts';
import { until } from '../support/until.ts';
import { runCli, type useCli } from './in-process.ts';

/** A line whose commands succeed with the same output, or a line and a part of both errors. */
type Step = string | readonly [line: string, error: string];

interface ComparisonOptions {
  /** Removes from stdout what differs by chance or by design. */
  readonly normalize?: (stdout: string, line: string) => string;
  /** The resources whose objects must be the same at the end. */
  readonly resources?: string;
}

export function useKubectlComparison(cli: ReturnType<typeof useCli>) {
  let home: string;
  let kubectl: Kubectl;
  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), 'frontdesk-kubectl-'));
    kubectl = await Kubectl.newest(cli.kubeconfigPath(), home);
  });
  afterAll(() => rm(home, { recursive: true }));

  async function contentOf(resources: string, namespace: string) {
    const { stdout } = await cli.run('get', resources, '-n', namespace, '-o', 'json');
    const text = stdout
      .replace(/kube-api-access-\w+/g, 'token')
      .replace(/(restartedAt": )".*"/g, '$1""')
      .replace(/"10\.\d+\.\d+\.\d+"|(?<="nodePort": )\d+/g, '0');
    return JSON.parse(text).items.map(
      ({ metadata: { name, labels, annotations }, type, data, binaryData, spec }) => ({
        name,
        labels,
        annotations: { ...annotations, 'kubectl.kubernetes.io/last-applied-configuration': '' },
        type,
        data,
        binaryData,
        spec,
      }),
    );
  }

  return async function compare(
    steps: readonly Step[],
    { normalize = (stdout) => stdout, resources = 'cm,pods,deploy' }: ComparisonOptions = {},
  ): Promise<void> {
    for (const name of ['ours', 'theirs']) {
      await cli.run('create', 'namespace', name);
      await until(async () => (await cli.run('get', 'sa', 'default', '-n', name)).code === 0);
    }
    const [expected, actual] = [[], []];
    for (const step of steps) {
      const [line, error] = [step].flat();
      const [verb, ...args] = line.split(' ');
      const theirs = await kubectl.run([verb, '-n', 'theirs', ...args]);
      const ours = await runCli([
        verb,
        '-n',
        'ours',
        '--kubeconfig',
        cli.kubeconfigPath(),
        ...args,
      ]);
      const stdout = normalize(theirs.stdout.replaceAll('theirs', 'ours'), line);
      // A note or a warning is no failure, and an empty `error` stands for a bare exit code of 1.
      const fails = error !== undefined && !/^(?:Defaulted|Found|No resources|Edit)/.test(error);
      const stderr = error ? expect.stringContaining(error) : '';
      for (const [client, result] of Object.entries({ theirs, ours })) {
        expected.push({ line, client, stdout, stderr, fails });
        actual.push({
          line,
          client,
          stdout: client === 'ours' ? normalize(result.stdout, line) : stdout,
          stderr: result.stderr,
          fails: result.code !== 0,
        });
      }
    }
    expect(actual).toEqual(expected);
    expect(await contentOf(resources, 'ours')).toEqual(await contentOf(resources, 'theirs'));
  };
}

// The client commands beside kubectl. Both talk to the same frontdesk server, and both have warm
// caches. An empty Node.js process is the lower bound of any command of frontdesk.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { median, type Case, type Measurement } from '../case.ts';
import { createPod } from '../objects.ts';
import type { Server, Usage } from '../server.ts';

const podCount = 20;
const runsPerRound = 5;

interface Command {
  readonly label: string;
  readonly argv: readonly string[];
  /** A command that fails early would look fast, so its output must contain this. */
  readonly expected: string;
}

/** Returns the file that an installation of the build runs as `frontdesk`. */
export function findBin({ target }: Server): string {
  const { bin } = JSON.parse(readFileSync(join(target.directory!, 'package.json'), 'utf8'));
  return join(target.directory!, bin.frontdesk);
}

function listCommands(server: Server): Command[] {
  const frontdesk = [process.execPath, findBin(server)];
  const both = (label: string, expected: string, args: string[], kubectlArgs = args) => [
    { label: `frontdesk ${label}`, argv: [...frontdesk, ...args], expected },
    { label: `kubectl ${label}`, argv: ['kubectl', ...kubectlArgs], expected },
  ];
  return [
    {
      label: 'An empty Node.js process',
      argv: [process.execPath, server.writeFile('empty.cjs', '')],
      expected: '',
    },
    ...both('get pods', 'pod-0', ['get', 'pods']),
    ...both('describe pod', 'pod-0', ['describe', 'pod', 'pod-0']),
    ...both('apply of one changed Pod', 'pod/web c', ['apply', '-f', 'pod.yaml']),
    ...both(
      "completion of a Pod's name",
      'pod-0',
      ['completion', '__arguments', 'frontdesk get pods '],
      ['__complete', 'get', 'pods', ''],
    ),
  ];
}

const formatPod = (version: number): string => `apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  containers:
    - name: main
      image: registry.example/web:${version}
`;

/** The `time` of bash has a resolution of 1 ms, and that of GNU time only 10 ms. */
export function measureCommand(
  { label, argv, expected }: Command,
  cwd: string,
  kubeconfig: string,
): Usage {
  const { status, stdout, stderr } = spawnSync('bash', ['-c', 'time "$@"', 'bash', ...argv], {
    cwd,
    encoding: 'utf8',
    // kubectl keeps its caches of discovery and OpenAPI in the home directory.
    env: { PATH: process.env['PATH'], HOME: cwd, KUBECONFIG: kubeconfig, TIMEFORMAT: '%R %U %S' },
  });
  if (status !== 0 || !stdout.includes(expected))
    throw new Error(`${label} failed: ${stdout}${stderr}`);
  const [elapsed = NaN, user = NaN, system = NaN] = stderr.trim().split(/\s/).slice(-3).map(Number);
  return { elapsedMs: elapsed * 1000, cpuMs: (user + system) * 1000 };
}

export const clientCommands: Case = {
  name: 'client-commands',
  targets: ['frontdesk'],
  needsCheckout: true,
  programs: ['kubectl', 'bash'],
  defaultRounds: 5,
  async prepare(server, scale) {
    await server.client.sendAll(scale(podCount), createPod);
    const kubeconfig = server.writeKubeconfig();
    const commands = listCommands(server);
    let version = 0;
    const runEach = (): Usage[] =>
      commands.map((command) => {
        server.writeFile('pod.yaml', formatPod(++version));
        return measureCommand(command, server.directory, kubeconfig);
      });
    // This run fills the caches.
    runEach();
    return async () => {
      await server.waitUntilIdle();
      const runs = Array.from({ length: scale(runsPerRound) }, runEach);
      return commands.flatMap(({ label }, index): Measurement[] => [
        { label, value: median(runs.map((run) => run[index]!.elapsedMs)), unit: 'ms' },
        { label: `${label}: CPU`, value: median(runs.map((run) => run[index]!.cpuMs)), unit: 'ms' },
      ]);
    };
  },
};

// Runs Kubernetes' e2e.test against the cluster of a kubeconfig. It makes no assumption about that
// cluster's server or nodes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { load } from 'js-yaml';

export interface TestResult {
  /** Ginkgo's state, such as `passed`, `failed`, `timedout` or `skipped`. */
  readonly state: string;
  readonly message: string;
}

export interface RunOptions {
  readonly kubeconfigPath: string;
  /** Receives `report.json`, and is the home directory of the programs. */
  readonly dir: string;
  /** The number of tests that run at once. Ginkgo runs those marked Serial last, one by one. */
  readonly processCount: number;
}

interface SpecReport {
  readonly ContainerHierarchyTexts: readonly string[] | null;
  readonly LeafNodeText: string;
  readonly State: string;
  readonly Failure?: { readonly Message: string };
}

const programs = ['e2e.test', 'ginkgo', 'kubectl'] as const;
type Program = (typeof programs)[number];

const pathOf = (program: Program): string => resolve(process.env['KUBE_BIN_DIR'] ?? '', program);

export const findMissingPrograms = (): Program[] =>
  programs.filter((program) => !process.env['KUBE_BIN_DIR'] || !existsSync(pathOf(program)));

/** Returns the names of the conformance tests that e2e.test has. */
export function listTests(): string[] {
  const manifest = execFileSync(pathOf('e2e.test'), ['--list-conformance-tests'], {
    encoding: 'utf8',
    env: {},
  });
  // Safe because the manifest is a list in which each test has a `codename`.
  return (load(manifest) as { codename: string }[]).map(({ codename }) => codename);
}

/** `RegExp.escape` is no substitute, because Go rejects some of the escapes that it can produce. */
const toPattern = (name: string): string => `\\Q${name}\\E$`;

/** Runs the named tests, and resolves to the result of each test of the suite by its name. */
export async function runTests(
  names: readonly string[],
  { kubeconfigPath, dir, processCount }: RunOptions,
): Promise<Map<string, TestResult>> {
  const ginkgoFlags = [
    `--procs=${Math.min(processCount, names.length)}`,
    '--label-filter=Conformance',
    ...names.map((name) => `--focus=${toPattern(name)}`),
    '--seed=1',
    '--timeout=6h',
    '--no-color',
    '--silence-skips',
    `--output-dir=${dir}`,
    '--json-report=report.json',
  ];
  const suiteFlags = [
    `--kubeconfig=${kubeconfigPath}`,
    `--kubectl-path=${pathOf('kubectl')}`,
    '--provider=skeleton',
    // After a failure, the suite would otherwise ask every kubelet for its Pods and metrics.
    '--dump-logs-on-failure=false',
  ];
  // The programs get none of the user's kubeconfig, kuberc or proxy settings.
  const { PATH, GOGC } = process.env;
  const env = { PATH, GOGC, HOME: dir, TMPDIR: dir, KUBECONFIG: kubeconfigPath };
  const args = [...ginkgoFlags, pathOf('e2e.test'), '--', ...suiteFlags];
  // On a small machine, the many test processes would otherwise starve the server.
  const ginkgo = spawn('nice', ['-n', '5', pathOf('ginkgo'), ...args], {
    env,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  await once(ginkgo, 'exit');
  return readResults(join(dir, 'report.json'));
}

function readResults(path: string): Map<string, TestResult> {
  const [{ SpecReports }]: [{ SpecReports: SpecReport[] }] = JSON.parse(readFileSync(path, 'utf8'));
  return new Map(
    SpecReports.map(({ ContainerHierarchyTexts, LeafNodeText, State, Failure }) => [
      [...(ContainerHierarchyTexts ?? []), LeafNodeText].join(' '),
      { state: State, message: Failure?.Message ?? '' },
    ]),
  );
}

// `frontdesk validate` beside kubeconform. BENCH_MANIFESTS names a directory of manifests, which is
// checked once, in 10 copies and in 100. BENCH_SCHEMAS is kubeconform's local -schema-location.
// BENCH_REPOSITORIES lists kustomize repositories, separated as in PATH. BENCH_DEPLOYED lists
// repositories with charts, or the file of a repository's first Flux Kustomization.
import { execSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, delimiter, dirname, join, sep } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { readManifests } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { listYamlFiles } from '../../../checkers/repository/files/find-files.ts';
import { KustomizationIndex } from '../../../checkers/repository/kustomize/kustomization-index.ts';
import { isKustomizationFile } from '../../../checkers/repository/kustomize/program.ts';
import { findRepositoryRoot } from '../../../checkers/repository/files/root.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import type { Case, Measurement } from '../case.ts';
import { inBuild } from './new-process.ts';

function requireVariable(name: string): string {
  const value = process.env[name];
  if (!value) throw new Error(`The validate cases need ${name}. See test/bench/cases/validate.ts.`);
  return value;
}

/** GNU time reports the CPU time and the peak memory of both programs in the same way. */
function measure(command: readonly string[]) {
  const startedMs = performance.now();
  const { status, stderr } = spawnSync('time', ['-f', '%U %S %M', ...command], {
    encoding: 'utf8',
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const elapsedMs = performance.now() - startedMs;
  // Real manifests have mistakes, for which both programs exit with 1.
  if (status !== 0 && status !== 1) throw new Error(`${command.join(' ')} failed: ${stderr}`);
  const [user = NaN, system = NaN, peakKiB = NaN] = stderr.trim().split(/\s/).slice(-3).map(Number);
  return { elapsedMs, cpuMs: (user + system) * 1000, peakMiB: peakKiB / 1024 };
}

function compare(main: string, path: string, fileCount: number): Measurement[] {
  const ours = measure([process.execPath, main, 'validate', path]);
  const schemas = requireVariable('BENCH_SCHEMAS');
  const theirs = measure(['kubeconform', '-strict', '-schema-location', schemas, path]);
  const label = `validate ${fileCount} ${fileCount === 1 ? 'file' : 'files'}`;
  return [
    { label, value: ours.elapsedMs, unit: 'ms' },
    { label: `${label}: CPU`, value: ours.cpuMs, unit: 'ms' },
    { label: `${label}: peak memory`, value: ours.peakMiB, unit: 'MiB' },
    {
      label: `${label}: time relative to kubeconform`,
      value: ours.elapsedMs / theirs.elapsedMs,
      unit: 'times',
    },
    {
      label: `${label}: CPU relative to kubeconform`,
      value: ours.cpuMs / theirs.cpuMs,
      unit: 'times',
    },
  ];
}

const validateCase = (name: string, copies: number, defaultRounds: number): Case => ({
  name,
  defaultRounds,
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  programs: ['kubeconform', 'time'],
  prepare: (server) => {
    const source = requireVariable('BENCH_MANIFESTS');
    const files = readdirSync(source, { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(?:ya?ml|json)$/.test(file))
      .sort();
    const directory = mkdtempSync(join(dirname(server.writeFile('empty', '')), 'manifests-'));
    for (let copy = 0; copy < copies; copy++)
      cpSync(source, join(directory, String(copy)), { recursive: true });
    const main = inBuild(server, 'main.js');
    // This run fills the code cache and the page cache.
    compare(main, source, files.length);
    return Promise.resolve(() =>
      Promise.resolve([
        ...(copies === 1 ? compare(main, join(source, files[0]!), 1) : []),
        ...compare(main, directory, files.length * copies),
      ]),
    );
  },
});

/** Returns the roots that can be built without the network or Helm. */
async function listRoots(repository: string): Promise<string[]> {
  const files = (await listYamlFiles(repository, () => false)).filter(isKustomizationFile);
  return new KustomizationIndex({ root: repository, trustsBases: false }, files)
    .listTrees()
    .filter(({ top, buildBlockers }) => !top.isComponent && buildBlockers.length === 0)
    .map(({ top }) => top.directory);
}

/** Runs a pipeline for each root, two at a time, as teams do. A root may be invalid. */
const pipelines = `printf '%s\\0' "$@" | xargs -0 -n 1 -P 2 sh -c 'kubectl kustomize "$0" |
  kubeconform -strict -ignore-missing-schemas -schema-location "$BENCH_SCHEMAS" || true'`;

function compareOnRepository(main: string, repository: string, roots: string[]): Measurement[] {
  const ours = measure([process.execPath, main, 'validate', repository]);
  const theirs = measure(['sh', '-c', pipelines, 'sh', ...roots]);
  const label = `validate ${basename(repository)}, ${roots.length} roots`;
  return [
    { label, value: ours.elapsedMs, unit: 'ms' },
    {
      label: `${label}: time relative to kubectl and kubeconform`,
      value: ours.elapsedMs / theirs.elapsedMs,
      unit: 'times',
    },
  ];
}

const kustomizeCase: Case = {
  ...validateCase('validate-kustomize', 1, 3),
  needsCurrentBuild: true,
  programs: ['kubeconform', 'kubectl', 'time'],
  prepare: async (server) => {
    requireVariable('BENCH_SCHEMAS');
    const main = inBuild(server, 'main.js');
    const rounds: (() => Measurement[])[] = [];
    for (const path of requireVariable('BENCH_REPOSITORIES').split(delimiter)) {
      const repository = realpathSync(path);
      const roots = await listRoots(repository);
      // This run fills the code cache and the page cache.
      measure([process.execPath, main, 'validate', repository]);
      rounds.push(() => compareOnRepository(main, repository, roots));
    }
    return () => Promise.resolve(rounds.flatMap((round) => round()));
  },
};

/** Returns a `helm template` for each file in a chart's `ci/`, or else one for its defaults. */
async function listHelmCommands(repository: string): Promise<string[]> {
  const files = await listYamlFiles(repository, () => false);
  const charts = files.filter((file) => basename(file) === 'Chart.yaml').map(dirname);
  const topCharts = charts.filter((it) => !charts.some((other) => it.startsWith(other + sep)));
  return topCharts.flatMap((chart) => {
    const cases = files.filter(
      (it) => dirname(it) === join(chart, 'ci') && it.endsWith('-values.yaml'),
    );
    const flags = cases.length > 0 ? cases.map((it) => `-f ${quoteArgument(it)}`) : [''];
    return flags.map((it) => `helm template ${quoteArgument(chart)} ${it}`);
  });
}

/** Returns a `flux build` for each Kustomization. Finding the nested ones is not timed. */
function listFluxCommands(repository: string, text: Buffer, directory: string): string[] {
  return readManifests(text, 'flux build')
    .filter(({ object }) => object.apiVersion.startsWith('kustomize.toolkit.fluxcd.io/'))
    .flatMap(({ object }) => {
      const { name, namespace } = object.metadata;
      const file = join(directory, `${namespace}-${name}.json`);
      writeFileSync(file, JSON.stringify(object));
      const path = quoteArgument(join(repository, getString(object, 'spec', 'path')));
      const command = `flux build kustomization ${name} -n ${namespace} --dry-run --path ${path} --kustomization-file ${quoteArgument(file)}`;
      return [command, ...listFluxCommands(repository, execSync(command), directory)];
    });
}

const renderingPipelines = pipelines.replace('kubectl kustomize "$0"', 'eval "$0"');

const deployedCase: Case = {
  ...kustomizeCase,
  name: 'validate-deployed',
  programs: ['kubeconform', 'kubectl', 'helm', 'flux', 'time'],
  prepare: async (server) => {
    requireVariable('BENCH_SCHEMAS');
    const main = inBuild(server, 'main.js');
    const directory = dirname(server.writeFile('empty', ''));
    const rounds: (() => Measurement[])[] = [];
    for (const path of requireVariable('BENCH_DEPLOYED').split(delimiter)) {
      const repository = findRepositoryRoot(path)!;
      const commands = statSync(path).isFile()
        ? listFluxCommands(repository, readFileSync(path), directory)
        : await listHelmCommands(repository);
      const label = `validate ${basename(repository)}, ${commands.length} renderings`;
      rounds.push(() => {
        const ours = measure([process.execPath, main, 'validate', repository]);
        const theirs = measure(['sh', '-c', renderingPipelines, 'sh', ...commands]);
        return [
          { label, value: ours.elapsedMs, unit: 'ms' },
          {
            label: `${label}: time relative to the pipelines`,
            value: ours.elapsedMs / theirs.elapsedMs,
            unit: 'times',
          },
          {
            label: `${label}: CPU relative to the pipelines`,
            value: ours.cpuMs / theirs.cpuMs,
            unit: 'times',
          },
        ];
      });
    }
    return () => Promise.resolve(rounds.flatMap((round) => round()));
  },
};

/** Compares a run that accepts 10,000 findings with one that reports them. */
const baselineCase: Case = {
  ...validateCase('validate-baseline', 1, 5),
  needsCurrentBuild: true,
  programs: ['time'],
  prepare: (server, scale) => {
    const directory = mkdtempSync(join(dirname(server.writeFile('empty', '')), 'findings-'));
    writeFileSync(join(directory, '.frontdesk.yaml'), 'validate: {}\n');
    for (let file = 0; file < scale(1000); file++) {
      const services = Array.from(
        { length: 10 },
        (_, index) =>
          `apiVersion: v1\nkind: Service\nmetadata:\n  name: web-${file}-${index}\nspec:\n  ports:\n    - port: 80\n      scheme: HTTP\n`,
      );
      writeFileSync(join(directory, `${file}.yaml`), services.join('---\n'));
    }
    const command = [process.execPath, inBuild(server, 'main.js'), 'validate', directory];
    measure([...command, '--write-baseline']);
    return Promise.resolve(() => {
      const value = measure(command).cpuMs / measure([...command, '--no-baseline']).cpuMs;
      const label = 'validate with a baseline: CPU relative to --no-baseline';
      return Promise.resolve([{ label, value, unit: 'times' }]);
    });
  },
};

export const validateCases: readonly Case[] = [
  validateCase('validate', 1, 7),
  validateCase('validate-10x', 10, 3),
  validateCase('validate-100x', 100, 1),
  kustomizeCase,
  deployedCase,
  baselineCase,
];

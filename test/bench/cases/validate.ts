// `frontdesk validate` beside kubeconform. BENCH_MANIFESTS names a directory of manifests, which is
// checked once, in 10 copies and in 100. BENCH_SCHEMAS is kubeconform's local -schema-location.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Case, Measurement } from '../case.js';
import { inBuild } from './new-process.js';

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
  needsCurrentBuild: true,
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

export const validateCases: readonly Case[] = [
  validateCase('validate', 1, 7),
  validateCase('validate-10x', 10, 3),
  validateCase('validate-100x', 100, 1),
];

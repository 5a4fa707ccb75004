// `frontdesk try` on the chart of `helm create`: alone, and with many values files. These cases do not
// use the case's server.
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { fallBackOnError } from '../../../checkers/fall-back-on-error.ts';
import type { Case } from '../case.ts';
import type { Server } from '../server.ts';
import { inBuild, runNode } from './new-process.ts';

const sampleIntervalMs = 200;

/** Creates a chart with `count` values files in `ci/`, and fills the build's code caches. */
async function prepareChart(server: Server, count: number) {
  const parent = mkdtempSync(join(dirname(server.writeFile('empty', '')), 'chart-'));
  const chart = join(parent, 'shop');
  await promisify(execFile)('helm', ['create', chart]);
  mkdirSync(join(chart, 'ci'));
  const files = Array.from({ length: count }, (_, index) => join(chart, `ci/${index}.yaml`));
  for (const [index, file] of files.entries())
    writeFileSync(file, `replicaCount: ${1 + (index % 3)}\nfullnameOverride: shop-${index}\n`);
  const command = [inBuild(server, 'main.js'), 'try', chart];
  await runNode(command);
  if (count > 0) await runNode([...command, '--each-values=ci/0.yaml']);
  return { command, files };
}

/** Returns the memory of a process and its children. Helm is a grandchild, and does not count. */
function readTreeKiB(pid: string): number {
  const read = (file: string): string => fallBackOnError('', () => readFileSync(file, 'utf8'));
  const children = read(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  const statuses = [pid, ...children].map((each) => read(`/proc/${each}/status`));
  return statuses.reduce((sum, text) => sum + Number(/VmRSS:\s+(\d+)/.exec(text)?.[1] ?? 0), 0);
}

async function measurePeakMiB(args: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, args, { stdio: 'ignore' });
  let peakKiB = 0;
  while (child.exitCode === null && child.signalCode === null) {
    peakKiB = Math.max(peakKiB, readTreeKiB(String(child.pid)));
    await sleep(sampleIntervalMs);
  }
  if (child.exitCode !== 0) throw new Error(`${args.join(' ')} failed`);
  return peakKiB / 1024;
}

const common = {
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  programs: ['helm'],
} as const;

/** With --against, this compares the time of one chart with that of an earlier build. */
const tryChart: Case = {
  ...common,
  name: 'try-chart',
  defaultRounds: 7,
  prepare: async (server) => {
    const { command } = await prepareChart(server, 0);
    return async () => {
      const { elapsedMs } = await runNode(command);
      return [{ label: 'try CHART', value: elapsedMs, unit: 'ms' }];
    };
  },
};

const tryCases: Case = {
  ...common,
  name: 'try-cases',
  needsCurrentBuild: true,
  prepare: async (server, scale) => {
    const { command, files } = await prepareChart(server, scale(20));
    return async () => {
      const together = await runNode([...command, '--each-values=ci/*.yaml']);
      let inRowMs = 0;
      for (const file of files)
        inRowMs += (await runNode([...command, '--values', file])).elapsedMs;
      const label = `try with ${files.length} cases`;
      return [
        { label, value: together.elapsedMs, unit: 'ms' },
        {
          label: `${label}: time relative to as many commands`,
          value: together.elapsedMs / inRowMs,
          unit: 'times',
        },
      ];
    };
  },
};

const tryCasesMemory: Case = {
  ...common,
  name: 'try-cases-memory',
  needsCurrentBuild: true,
  defaultRounds: 1,
  prepare: async (server, scale) => {
    const charts = [await prepareChart(server, scale(20)), await prepareChart(server, scale(80))];
    return async () => {
      const measurements = [];
      for (const { command, files } of charts) {
        const value = await measurePeakMiB([...command, '--each-values=ci/*.yaml']);
        const label = `try with ${files.length} cases: peak memory`;
        measurements.push({ label, value, unit: 'MiB' as const });
      }
      return measurements;
    };
  },
};

export const tryRepositoryCases: readonly Case[] = [tryChart, tryCases, tryCasesMemory];

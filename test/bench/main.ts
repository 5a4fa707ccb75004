// `npm run bench` measures the README's performance targets from outside the server. This process
// generates the load and the server runs as a child. This is not a test: a slow machine does not
// make it fail.
import os from 'node:os';
import {
  creates,
  fanOut,
  gets,
  growth,
  lists,
  median,
  measureBaseline,
  type Measurement,
} from './cases.js';
import { celRules, crdMemory, onePolicy, oneWebhook } from './rules.js';
import { roleCost } from './rbac.js';
import { createBenchDir, startBenchServer, startEcho, type BenchServer } from './server.js';

const printResult = ({ name, value, target }: Measurement, load = ''): void => {
  const line = `${name.padEnd(60)} ${value.padEnd(50)} ${target.padEnd(12)} ${load}`;
  process.stdout.write(`${line.trimEnd()}\n`);
};

/**
 * Runs a case and prints its results with the CPU usage of the server and the load generator. If
 * the load generator is near 100%, the result shows its limit rather than the server's.
 */
async function runCase(
  server: BenchServer,
  run: () => Promise<Measurement | Measurement[]>,
): Promise<void> {
  const from = performance.now();
  const serverFrom = server.cpuSeconds();
  const ownFrom = process.cpuUsage();
  const results = await run();
  const ms = performance.now() - from;
  const own = process.cpuUsage(ownFrom);
  const serverMs = (server.cpuSeconds() - serverFrom) * 1000;
  const percent = (cpuMs: number): string => `${Math.round((cpuMs / ms) * 100)}%`;
  const load = `server ${percent(serverMs)}, loader ${percent((own.user + own.system) / 1000)}`;
  for (const result of [results].flat()) printResult(result, load);
}

const top = Number(process.env['BENCH_OBJECTS'] ?? 100_000);
process.stdout.write(
  `node ${process.version}, ${os.cpus().length} x ${os.cpus()[0]?.model ?? 'CPU'}\n\n`,
);

async function startTimes(mode: 'in-memory' | 'durable', target: string): Promise<void> {
  const dir = createBenchDir();
  const times: number[] = [];
  const sizes: number[] = [];
  try {
    // The first start generates certificates and bootstrap objects, so it is reported separately.
    for (let i = 0; i < 8; i++) {
      const server = await startBenchServer(dir, mode);
      times.push(server.readyMs);
      sizes.push(server.rssBytes());
      await server.stop();
    }
  } finally {
    dir.remove();
  }
  const [first = 0, ...rest] = times;
  const name = `process start to first answered request, ${mode}`;
  printResult({
    name,
    value: `${Math.round(median(rest))} ms (first ever ${Math.round(first)} ms)`,
    target,
  });
  printResult({
    name: `memory (RSS) after the first request, ${mode}`,
    value: `${Math.round(median(sizes) / 1e6)} MB`,
    target: '<= 100 MB',
  });
}

async function inMemory(): Promise<void> {
  const dir = createBenchDir();
  const server = await startBenchServer(dir, 'in-memory');
  try {
    await runCase(server, () => creates(server, 'in-memory'));
    printResult({
      name: 'memory (RSS) with 11,000 Pods of 2 KB, in-memory',
      value: `${Math.round(server.rssBytes() / 1e6)} MB`,
      target: '',
    });
    await runCase(server, () => gets(server));
    await runCase(server, () => lists(server));
    await runCase(server, () => fanOut(server));
    await runCase(server, () => fanOut(server, 'one connection'));
  } finally {
    await server.stop();
    dir.remove();
  }
}

async function rules(): Promise<void> {
  const dir = createBenchDir();
  const server = await startBenchServer(dir, 'in-memory');
  try {
    for (const measure of [celRules, oneWebhook, onePolicy, roleCost, crdMemory])
      await runCase(server, () => measure(server));
  } finally {
    await server.stop();
    dir.remove();
  }
}

async function durable(): Promise<void> {
  const dir = createBenchDir();
  const server = await startBenchServer(dir, 'durable');
  try {
    const echo = await startEcho(dir);
    printResult(await measureBaseline(echo.loader));
    echo.stop();
    await runCase(server, () => creates(server, 'durable'));
    printResult({
      name: 'memory (RSS) with 11,000 Pods of 2 KB, durable',
      value: `${Math.round(server.rssBytes() / 1e6)} MB`,
      target: '',
    });
    await runCase(server, () => growth(server, top));
  } finally {
    await server.stop();
    dir.remove();
  }
}

printResult({ name: 'WHAT', value: 'MEASURED', target: 'TARGET' }, 'CPU (100% = one core)');
await startTimes('in-memory', '<= 300 ms');
await startTimes('durable', '<= 500 ms');
await inMemory();
await rules();
await durable();

// `npm run bench` compares frontdesk with other servers. Progress goes to stderr and the report to
// stdout.
import { mkdirSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { lastRelease } from '../release/releases.ts';
import type { Case, Measurement, Scale } from './case.ts';
import { cases } from './cases/index.ts';
import { formatValue, Report } from './report.ts';
import { Server, type Target } from './server.ts';
import {
  bareServer,
  currentBuild,
  earlierBuild,
  findOnPath,
  realServer,
  standaloneExecutable,
} from './targets.ts';

const namesOf = (list: readonly Case[]): string => list.map(({ name }) => name).join(', ');
const defaultCases = cases.filter(({ isOptional }) => !isOptional);

/** `release` is the last release of frontdesk. */
const defaultServers = ['frontdesk', 'real', 'release', 'bare'];

const usage = `Usage: npm run bench -- [OPTIONS]

  --cases LIST      Cases to run, or "all".
  --servers LIST    Any of frontdesk, real, release, bare and executable. Default: the first four.
  --against BUILD   Also run an earlier commit, or a built checkout in a directory. Repeatable.
  --variant=FLAGS   Also run this build with these space-separated flags. Repeatable.
  --rounds COUNT    Measurements per case and server. Default: 3, or fewer for slow cases.
  --scale FACTOR    Multiplies the numbers of requests and objects. Default: 1.
  --profile DIR     Write a CPU profile of each measured interval of frontdesk. This slows it down.
  --bin-dir DIR     Directory to search before PATH for etcd, kube-apiserver, kube-scheduler and
                    kube-controller-manager. Default: $BENCH_BIN_DIR.

Default cases: ${namesOf(defaultCases)}
Other cases: ${namesOf(cases.filter(({ isOptional }) => isOptional))}`;

function failUsage(message: string): never {
  console.error(`${message}\n\n${usage}`);
  process.exit(2);
}

function parseOptions() {
  const [one, many] = [{ type: 'string' }, { type: 'string', multiple: true }] as const;
  const options = {
    cases: one,
    servers: one,
    against: many,
    variant: many,
    rounds: one,
    scale: one,
    profile: one,
    'bin-dir': one,
    help: { type: 'boolean' },
  } as const;
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return failUsage((error as Error).message);
  }
}

type Options = ReturnType<typeof parseOptions>;

function parsePositive(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  return Number(text) > 0 ? Number(text) : failUsage(`--${name} must be a positive number.`);
}

function selectCases(list: string | undefined): readonly Case[] {
  if (list === undefined) return defaultCases;
  if (list === 'all') return cases;
  return list
    .split(',')
    .map((name) => cases.find((each) => each.name === name) ?? failUsage(`Unknown case ${name}.`));
}

function selectTargets({ servers, against = [], variant = [], profile }: Options): Target[] {
  const names = servers?.split(',') ?? defaultServers;
  const unknown = names.find((name) => ![...defaultServers, 'executable'].includes(name));
  if (unknown !== undefined) failUsage(`Unknown server ${unknown}.`);
  const real = names.includes('real') ? realServer() : undefined;
  if (names.includes('real') && real === undefined) {
    const message = 'kube-apiserver or etcd was not found. Use --bin-dir.';
    if (servers !== undefined) failUsage(message);
    console.error(message);
  }
  const profileDirectory = profile === undefined ? undefined : resolve(profile);
  if (profileDirectory !== undefined) mkdirSync(profileDirectory, { recursive: true });
  return [
    names.includes('frontdesk') ? currentBuild({ name: 'frontdesk', profileDirectory }) : [],
    variant.map((flags) => currentBuild({ name: flags, flags: flags.split(' ') })),
    names.includes('executable') ? standaloneExecutable() : [],
    real ?? [],
    names.includes('release') ? earlierBuild(lastRelease) : [],
    against.map(earlierBuild),
    names.includes('bare') ? bareServer : [],
  ].flat();
}

/** Alternates between the targets, so that a change in the machine's speed affects all of them. */
async function runCase(benchCase: Case, rounds: number, scale: Scale): Promise<void> {
  const { name, targets: kinds = ['frontdesk', 'real'] } = benchCase;
  const order = targets.filter(
    ({ kind, isCurrentBuild, directory, storeCommand }) =>
      kinds.includes(kind) &&
      (storeCommand !== undefined || !benchCase.isStoreOnly) &&
      (directory !== undefined || !benchCase.needsCheckout) &&
      (isCurrentBuild || !benchCase.needsCurrentBuild),
  );
  const prepared = new Map<Target, { server: Server; run: () => Promise<Measurement[]> }>();
  const prepare = async (target: Target): Promise<void> => {
    const server = await Server.start(target, benchCase);
    prepared.set(target, { server, run: await benchCase.prepare(server, scale) });
  };
  if (!benchCase.needsNewServer) await Promise.all(order.map(prepare));
  for (let round = 0; round < rounds; round++) {
    for (const target of order) {
      if (benchCase.needsNewServer) await prepare(target);
      const { server, run } = prepared.get(target)!;
      const measurements = await run();
      if (benchCase.needsNewServer || round + 1 >= rounds) server.stop();
      for (const measurement of measurements) report.add(target, measurement);
      console.error(`${name}, ${target.name}: ${measurements.map(formatValue).join(', ')}`);
    }
    order.reverse();
  }
}

const options = parseOptions();
if (options.help) {
  console.log(usage);
  process.exit(0);
}
const binDirectory = options['bin-dir'] ?? process.env['BENCH_BIN_DIR'];
if (binDirectory) process.env['PATH'] = resolve(binDirectory) + delimiter + process.env['PATH'];
// With this variable, each start of Node.js would load more CA certificates.
delete process.env['NODE_EXTRA_CA_CERTS'];
// Exiting runs the handler that stops the servers.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

const factor = parsePositive('scale', options.scale) ?? 1;
const rounds = parsePositive('rounds', options.rounds);
const selectedCases = selectCases(options.cases);
const targets = selectTargets(options);
const report = new Report(targets);
try {
  for (const benchCase of selectedCases) {
    const missing = benchCase.programs?.find((program) => findOnPath(program) === undefined);
    const scale: Scale = (count) => Math.ceil(count * factor);
    if (missing) console.error(`Skipping ${benchCase.name}, because ${missing} was not found.`);
    else await runCase(benchCase, rounds ?? benchCase.defaultRounds ?? 3, scale);
  }
} finally {
  console.error(`Finished after ${Math.round(process.uptime())} s.\n`);
  console.log(report.format(factor));
}
// The webhook case leaves its server listening.
process.exit(0);

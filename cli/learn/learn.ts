// `frontdesk learn` runs a local cluster, with one process and WAL per member, and the console that
// visualizes it. Ctrl-C stops everything and removes the data, unless --data-dir is set.
import { rmSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ConsoleServer } from '../../apiserver/console/console-server.js';
import { UsageError } from '../../apiserver/flags/config.js';
import { must, parseArguments } from '../../apiserver/flags/parser/parse.js';
import { connectEtcd, makeFolder, systemClock, type KeyValueStore } from '../../store/index.js';
import { stopInTime, untilTold } from '../process/signals.js';
import { learnFlags } from './flags.js';
import { linksOf, processesOf } from './console-adapter.js';
import { freePorts } from './free-ports.js';
import { Front } from './tcp-proxy.js';
import { MemberProcess, type MemberPlaces } from './member-process.js';
import { giveOrders, tellWhereThePageIs } from './control-commands.js';

const connectMaxMs = 60_000;
const historyCheckMs = 10_000;

export async function learn(argv: readonly string[]): Promise<number> {
  const { flags, words } = parseArguments(learnFlags, argv, process.env);
  if (words.length > 0) return giveOrders(words);
  const told = untilTold({ parent: false, stdin: false });
  // SIGHUP means that the terminal was closed.
  process.once('SIGHUP', () => process.kill(process.pid, 'SIGTERM'));
  const kept = flags['data-dir'];
  const folder =
    kept === undefined ? await mkdtemp(join(tmpdir(), 'frontdesk-learn-')) : resolve(kept);
  const closes: (() => Promise<void> | void)[] = [];
  if (kept === undefined) closes.push(() => rm(folder, { recursive: true, force: true }));
  try {
    const starting = open(folder, Number(must(flags, 'members')), flags, closes);
    const text = await Promise.race([starting, told]);
    if (text !== 'SIGINT' && text !== 'SIGTERM') {
      process.stdout.write(text);
      await told;
    }
  } finally {
    await stopInTime(async () => {
      for (const close of closes.reverse()) await close();
    });
  }
  return 0;
}

type Flags = ReturnType<typeof parseArguments<typeof learnFlags>>['flags'];

/**
 * Starts the cluster and resolves to the instructions to print. Each started component is added to
 * `cleanups`, even if a later step fails.
 */
async function open(
  folder: string,
  count: number,
  flags: Flags,
  closes: (() => Promise<void> | void)[],
): Promise<string> {
  makeFolder(folder, 0o777);
  let page: ConsoleServer | undefined = undefined;
  const members = await membersIn(folder, count, (member, state) => {
    page?.tell({ type: 'state', at: systemClock.now(), member, state });
  });
  closes.push(async () => {
    await Promise.all(members.map((member) => member.stop()));
  });
  endWithThisProcess(members, flags['data-dir'] === undefined ? folder : undefined);
  await Promise.all(members.map((member) => member.start()));
  const endpoints = members.map(({ places }) => places.clientUrl);
  const store = await connectEtcd({ endpoints, connectMaxMs });
  closes.push(() => store.close());
  let leader = '';
  const { securePort, clientPort } = await openFronts(members, () => leader, closes);
  const kubeconfig = await writeKubeconfig(folder, members, securePort);
  page = await ConsoleServer.listen({
    port: must(flags, 'console-port'),
    store,
    keyRoot: '/registry',
    links: linksOf(members, (name) => {
      leader = name;
    }),
    clock: systemClock,
    mayControl: true,
    processes: processesOf(members, store),
    remembers: true,
    kubeconfigPath: kubeconfig,
  });
  const { link, cookie, close } = {
    link: page.newLink(),
    cookie: page.newCookie(),
    close: page.close.bind(page),
  };
  closes.push(close);
  closes.push(keepHistoryWithin(store, must(flags, 'history-bytes')));
  await tellWhereThePageIs(folder, { url: new URL('/', link).href, cookie });
  return textFor(link, { kubeconfig, clientPort }, count);
}

/** Also cleans up when the graceful shutdown is cut short, as by a second Ctrl-C. */
function endWithThisProcess(members: readonly MemberProcess[], folder: string | undefined): void {
  process.once('exit', () => {
    for (const member of members) member.kill();
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
}

/**
 * Starts one proxy for the Kubernetes API and one for the etcd API, so that clients keep working
 * when a member is killed.
 */
async function openFronts(
  members: readonly MemberProcess[],
  leader: () => string,
  closes: (() => void)[],
): Promise<{ readonly securePort: number; readonly clientPort: number }> {
  const toLeader = async (portOf: (places: MemberPlaces) => number): Promise<number> => {
    const front = await Front.listen(() => {
      const running = members.filter(({ state }) => state === 'runs');
      const chosen = running.find(({ name }) => name === leader()) ?? running[0];
      return chosen && portOf(chosen.places);
    });
    closes.push(() => {
      front.close();
    });
    return front.port;
  };
  return {
    securePort: await toLeader((places) => places.securePort),
    clientPort: await toLeader(({ clientUrl }) => Number(new URL(clientUrl).port)),
  };
}

interface ForTerminal {
  readonly kubeconfig: string;
  /** The port of the etcd API. */
  readonly clientPort: number;
}

const textFor = (link: string, forTerminal: ForTerminal, count: number): string => {
  const { kubeconfig, clientPort } = forTerminal;
  const members = count === 1 ? 'One member runs' : `${count} members run`;
  return [
    `${members} on this machine. Open the console:`,
    `  ${link}`,
    'Then, in another terminal:',
    `  export KUBECONFIG=${kubeconfig} ETCDCTL_ENDPOINTS=http://127.0.0.1:${clientPort}`,
    ...aliasFor(process.argv[1] ?? ''),
    '  kubectl create configmap hello --from-literal=greeting=hello',
    'Press Ctrl-C to stop the cluster.',
    '',
  ].join('\n');
};

/** Suggests an alias when `frontdesk` is not on the PATH, as in a clone or under npx. */
const aliasFor = (program: string): readonly string[] =>
  /node_modules|\.js$/.test(program) ? [`  alias frontdesk='node ${program}'`] : [];

/**
 * Names, directories and addresses are stable across restarts, because they identify the members.
 */
async function membersIn(
  folder: string,
  count: number,
  changed: (name: string, state: MemberProcess['state']) => void,
): Promise<readonly MemberProcess[]> {
  const places = await placesIn(folder, count);
  const initialCluster = places.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  const [, program = ''] = process.argv;
  return places.map(
    (place) =>
      new MemberProcess(
        place,
        [
          program,
          'serve',
          `--name=${place.name}`,
          `--data-dir=${place.dataDir}`,
          `--secure-port=${place.securePort}`,
          `--listen-client-urls=${place.clientUrl}`,
          // A single member needs no peer URLs.
          ...(count === 1
            ? []
            : [`--listen-peer-urls=${place.peerUrl}`, `--initial-cluster=${initialCluster}`]),
          // The console browses the history, so `learn` compacts by size instead of by time.
          '--etcd-compaction-interval=0',
          '--ready-format=json',
          '--exit-with-parent',
        ],
        (state) => {
          changed(place.name, state);
        },
      ),
  );
}

async function placesIn(folder: string, count: number): Promise<readonly MemberPlaces[]> {
  const file = join(folder, 'members.json');
  const known = await readFile(file, 'utf8').catch(() => undefined);
  if (known !== undefined) {
    // Safe because this function wrote the file.
    const places = JSON.parse(known) as readonly MemberPlaces[];
    if (places.length !== count)
      throw new UsageError(
        `${folder} holds a cluster of ${places.length}: --members=${places.length}`,
      );
    return places.map((place) => ({ ...place, dataDir: join(folder, place.name) }));
  }
  const ports = await freePorts(3 * count);
  const places = Array.from({ length: count }, (_, at): MemberPlaces => {
    const [securePort = 0, peerPort = 0, clientPort = 0] = ports.slice(3 * at, 3 * at + 3);
    const name = `member-${at + 1}`;
    return {
      name,
      dataDir: join(folder, name),
      securePort,
      peerUrl: `http://127.0.0.1:${peerPort}`,
      clientUrl: `http://127.0.0.1:${clientPort}`,
    };
  });
  await writeFile(file, `${JSON.stringify(places, undefined, 2)}\n`);
  return places;
}

/** Copies the first member's kubeconfig and points it at the proxy. */
async function writeKubeconfig(
  folder: string,
  members: readonly MemberProcess[],
  port: number,
): Promise<string> {
  const [first] = members;
  if (first === undefined) throw new Error('there is no member');
  const text = await readFile(join(first.places.dataDir, 'kubeconfig'), 'utf8');
  const path = join(folder, 'kubeconfig');
  const own = `127.0.0.1:${first.places.securePort}`;
  await writeFile(path, text.replaceAll(own, `127.0.0.1:${port}`), { mode: 0o600 });
  return path;
}

/** The number of revisions that is always retained, regardless of object size. */
const revisionsMin = 1_000;

/** Compacts the older half of the revisions when the store exceeds `maxBytes`. */
function keepHistoryWithin(store: KeyValueStore, bytesMax: number): () => void {
  let cancel = (): void => undefined;
  const check = async (): Promise<void> => {
    const { sizeBytes, inUseBytes = sizeBytes, revision, compactRevision } = await store.status();
    if (inUseBytes <= bytesMax || revision - compactRevision < 2 * revisionsMin) return;
    await store.compact(Math.floor((Math.max(1, compactRevision) + revision) / 2));
  };
  const again = (): void => {
    cancel = systemClock.after(historyCheckMs, () => {
      // Errors are ignored: without a leader, the history does not grow.
      check()
        .catch(() => undefined)
        .finally(again);
    });
  };
  again();
  return () => {
    cancel();
  };
}

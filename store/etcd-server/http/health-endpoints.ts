// etcd's unauthenticated status endpoints: /version, /health (since etcd 3.0), and /livez and
// /readyz with a subpath per check (since 3.5.11).
import { maskSecretArguments } from '../../../runtime/process/hide-secret-arguments.ts';
import { StoreError } from '../../errors.ts';
import type { MemberApi } from '../../member-api.ts';
import { clusterVersion, etcdVersion, storageVersion } from '../version.ts';

export interface Page {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const plainText = 'text/plain; charset=utf-8';
const json = 'application/json';

export function isStatusPage(path: string): boolean {
  return ['/version', '/health', '/debug/vars'].includes(path) || checksForPath(path) !== undefined;
}

/** `path` must satisfy isStatusPage. */
export async function statusPage(
  node: MemberApi,
  path: string,
  query: URLSearchParams,
): Promise<Page> {
  if (path === '/version') return versionPage();
  if (path === '/health') return healthPage(node, query);
  if (path === '/debug/vars') return variablesPage(node);
  return checksPage(node, path, checksForPath(path) ?? [], query);
}

/** Returns the checks for a path: all for /readyz, or one for /readyz/serializable_read. */
function checksForPath(path: string): readonly CheckName[] | undefined {
  const [, root = '', name, ...more] = path.replace(/\/$/, '').split('/');
  if ((root !== 'livez' && root !== 'readyz') || more.length > 0) return undefined;
  const names = checksByEndpoint[root];
  if (name === undefined) return names;
  const check = names.find((each) => each === name);
  return check === undefined ? undefined : [check];
}

function versionPage(): Page {
  const versions = {
    etcdserver: etcdVersion,
    etcdcluster: clusterVersion,
    storage: storageVersion,
  };
  return { status: 200, type: json, body: JSON.stringify(versions) };
}

/** Serves the subset of Go's expvar page that applies to this server. */
async function variablesPage(node: MemberApi): Promise<Page> {
  const { memberId } = node.header();
  const { leader, raftTerm, raftIndex, raftAppliedIndex } = await node.maintenance.status();
  const { rss, heapUsed, heapTotal } = process.memoryUsage();
  const variables = {
    cmdline: maskSecretArguments(process.argv),
    memstats: { Sys: rss, HeapAlloc: heapUsed, HeapSys: heapTotal },
    'raft.status': {
      id: memberId.toString(16),
      lead: leader.toString(16),
      term: raftTerm,
      commit: raftIndex,
      applied: raftAppliedIndex,
    },
  };
  return { status: 200, type: json, body: JSON.stringify(variables) };
}

/**
 * `?exclude=NOSPACE` ignores an alarm. `?serializable=true` is for liveness probes, so it checks
 * only that the member can read its own data.
 */
async function healthPage(node: MemberApi, query: URLSearchParams): Promise<Page> {
  const reason = await unhealthyReason(node, query);
  const body = JSON.stringify({ health: reason === '' ? 'true' : 'false', reason });
  return { status: reason === '' ? 200 : 503, type: json, body };
}

/** Returns an empty string if the member is healthy. */
async function unhealthyReason(node: MemberApi, query: URLSearchParams): Promise<string> {
  const excluded = query.getAll('exclude').map((name) => name.toLowerCase());
  const isLocal = query.get('serializable') === 'true';
  const { alarms } = await node.storeFor().status();
  const alarm = alarms.find((each) => !excluded.includes(each));
  if (alarm !== undefined) return `ALARM ${alarm.toUpperCase()}`;
  if (!isLocal && node.healthProblem) return node.healthProblem.reason;
  if (!isLocal && !node.hasLeader) return 'RAFT NO LEADER';
  const failure = await readFailure(node, !isLocal);
  return failure === undefined ? '' : `RANGE ERROR:${failure}`;
}

async function readFailure(node: MemberApi, linearizable: boolean): Promise<string | undefined> {
  try {
    const key = Buffer.from('health');
    await node.storeFor().range({ key, limit: 1, keysOnly: true, linearizable });
    return undefined;
  } catch (error) {
    if (error instanceof StoreError) return error.message;
    throw error;
  }
}

type Check = (node: MemberApi) => Promise<string | undefined>;

/** Each check returns the reason for its failure, or undefined. */
const checks = {
  data_corruption: async (node) => {
    const { alarms } = await node.storeFor().status();
    if (alarms.includes('corrupt')) return 'alarm activated: CORRUPT';
    return node.healthProblem?.cause === 'corruption' ? node.healthProblem.reason : undefined;
  },
  serializable_read: (node) => readFailure(node, false),
  linearizable_read: (node) => {
    const problem = node.healthProblem;
    const isStalled = problem !== undefined && problem.cause !== 'corruption';
    return isStalled ? Promise.resolve(problem.reason) : readFailure(node, true);
  },
  non_learner: (node) => Promise.resolve(node.isLearner ? 'not supported for learner' : undefined),
} as const satisfies Record<string, Check>;

type CheckName = keyof typeof checks;

const checksByEndpoint: Readonly<Record<'livez' | 'readyz', readonly CheckName[]>> = {
  livez: ['serializable_read'],
  readyz: ['data_corruption', 'linearizable_read', 'non_learner', 'serializable_read'],
};

/** `?exclude=NAME` and `?allowlist=NAME` select the checks. `?verbose` lists their results. */
async function checksPage(
  node: MemberApi,
  path: string,
  names: readonly CheckName[],
  query: URLSearchParams,
): Promise<Page> {
  const excluded = query.getAll('exclude');
  const allowed = query.getAll('allowlist');
  if (excluded.length > 0 && allowed.length > 0) {
    const body = 'do not use both query parameters allowlist and exclude in one request\n';
    return { status: 400, type: plainText, body };
  }
  const chosen = names.filter(
    (name) => !excluded.includes(name) && (allowed.length === 0 || allowed.includes(name)),
  );
  let report = '';
  let isHealthy = true;
  for (const name of chosen) {
    const failure = await checks[name](node);
    report += failure === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${failure}\n`;
    isHealthy &&= failure === undefined;
  }
  if (!isHealthy)
    return { status: 503, type: plainText, body: `${report}${path.slice(1)} check failed\n` };
  const body = query.has('verbose') ? `${report}ok\n` : 'ok\n';
  return { status: 200, type: plainText, body };
}

// Serves /healthz, /livez and /readyz in the format of apiserver's healthz package. ?verbose lists
// every check, ?exclude=NAME skips one, and /livez/NAME runs a single one. Failure reasons are
// withheld from the response.
import { textReply } from '../response/util.ts';
import type { RequestContext, Reply } from '../request-context.ts';

export interface HealthCheck {
  readonly name: string;
  /** Throws if the check fails. */
  readonly check: () => void | Promise<void>;
}

export interface HealthChecks {
  readonly livez: readonly HealthCheck[];
  /** As upstream, /healthz fails until startup is complete. */
  readonly healthz: readonly HealthCheck[];
  /** These fail while a live server should not receive requests. */
  readonly readyz: readonly HealthCheck[];
}

/** The results of one check at one endpoint, which /metrics/slis reports. */
export interface CheckResults {
  readonly name: string;
  readonly endpoint: string;
  readonly counts: { success: number; error: number };
  /** The result of the latest run. */
  readonly hasPassed: boolean;
}

/** The key is the endpoint and the name of the check. */
export type CheckResultsByKey = Map<string, CheckResults>;

const healthPathPattern = /^\/(healthz|livez|readyz)(?:\/(.*))?$/;

export const isHealthPath = (path: string): boolean => healthPathPattern.test(path);

export async function healthReply(
  context: RequestContext,
  checks: HealthChecks,
  results: CheckResultsByKey,
): Promise<Reply | undefined> {
  const [, endpoint = '', name = ''] = healthPathPattern.exec(context.info.path) ?? [];
  const { livez, healthz, readyz } = checks;
  const endpointChecks = { livez, healthz, readyz }[endpoint] ?? [];
  if (name === '') return runChecks(endpoint, endpointChecks, context.query, results);
  // A check can be requested by name under any of the endpoints.
  const all = [...endpointChecks, ...readyz];
  const check = all.find((candidate) => candidate.name === name);
  if (check === undefined) return undefined;
  return (await isPassing(check))
    ? textReply(200, 'ok')
    : textReply(500, 'internal server error: failed\n');
}

async function runChecks(
  endpoint: string,
  endpointChecks: readonly HealthCheck[],
  query: URLSearchParams,
  results: CheckResultsByKey,
): Promise<Reply> {
  const excluded = new Set(query.getAll('exclude').flatMap((names) => names.split(',')));
  excluded.delete('');
  const lines: string[] = [];
  let allPassed = true;
  for (const check of endpointChecks) {
    const { name } = check;
    if (excluded.delete(name)) {
      lines.push(`[+]${name} excluded: ok`);
      continue;
    }
    const hasPassed = await isPassing(check);
    recordResult(results, endpoint, name, hasPassed);
    lines.push(hasPassed ? `[+]${name} ok` : `[-]${name} failed: reason withheld`);
    allPassed &&= hasPassed;
  }
  if (excluded.size > 0) {
    const names = [...excluded].map((name) => JSON.stringify(name)).join(', ');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  if (!allPassed) return textReply(500, [...lines, `${endpoint} check failed`, ''].join('\n'));
  if (!query.has('verbose')) return textReply(200, 'ok');
  return textReply(200, [...lines, `${endpoint} check passed`, ''].join('\n'));
}

function recordResult(
  results: CheckResultsByKey,
  endpoint: string,
  name: string,
  hasPassed: boolean,
): void {
  const key = `${endpoint} ${name}`;
  const counts = results.get(key)?.counts ?? { success: 0, error: 0 };
  counts[hasPassed ? 'success' : 'error']++;
  results.set(key, { name, endpoint, counts, hasPassed });
}

async function isPassing({ check }: HealthCheck): Promise<boolean> {
  try {
    await check();
    return true;
  } catch {
    return false;
  }
}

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

const healthPathPattern = /^\/(healthz|livez|readyz)(?:\/(.*))?$/;

export const isHealthPath = (path: string): boolean => healthPathPattern.test(path);

export async function healthReply(
  context: RequestContext,
  checks: HealthChecks,
): Promise<Reply | undefined> {
  const [, endpoint = '', name = ''] = healthPathPattern.exec(context.info.path) ?? [];
  const { livez, healthz, readyz } = checks;
  const endpointChecks = { livez, healthz, readyz }[endpoint] ?? [];
  if (name === '') return runChecks(endpoint, endpointChecks, context.query);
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
): Promise<Reply> {
  const excluded = new Set(query.getAll('exclude').flatMap((names) => names.split(',')));
  excluded.delete('');
  const lines: string[] = [];
  let allPassed = true;
  for (const check of endpointChecks) {
    if (excluded.delete(check.name)) lines.push(`[+]${check.name} excluded: ok`);
    else if (await isPassing(check)) lines.push(`[+]${check.name} ok`);
    else {
      allPassed = false;
      lines.push(`[-]${check.name} failed: reason withheld`);
    }
  }
  if (excluded.size > 0) {
    const names = [...excluded].map((name) => JSON.stringify(name)).join(', ');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  if (!allPassed) return textReply(500, [...lines, `${endpoint} check failed`, ''].join('\n'));
  if (!query.has('verbose')) return textReply(200, 'ok');
  return textReply(200, [...lines, `${endpoint} check passed`, ''].join('\n'));
}

async function isPassing({ check }: HealthCheck): Promise<boolean> {
  try {
    await check();
    return true;
  } catch {
    return false;
  }
}

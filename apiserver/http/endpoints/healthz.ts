// /healthz, /livez, /readyz: `ok`, or every check's line with ?verbose; ?exclude=NAME leaves one out;
// /livez/NAME runs one. Texts are apiserver's healthz package's. Reasons of failures go to the log only.
import { textReply } from '../response/text-reply.js';
import type { Call, Reply } from '../request-context.js';

export interface HealthCheck {
  readonly name: string;
  /** Throws what is wrong. */
  readonly check: () => void | Promise<void>;
}

export interface HealthChecks {
  readonly livez: readonly HealthCheck[];
  /** What /healthz looks at beside them: it waits for the start, as upstream's. */
  readonly healthz: readonly HealthCheck[];
  /** What makes a live server not (yet, or no longer) want requests. */
  readonly readyz: readonly HealthCheck[];
}

const endpoints = /^\/(healthz|livez|readyz)(?:\/(.*))?$/;

export const isHealthPath = (path: string): boolean => endpoints.test(path);

export async function healthReply(call: Call, checks: HealthChecks): Promise<Reply | undefined> {
  const [, endpoint = '', name = ''] = endpoints.exec(call.info.path) ?? [];
  const more = { livez: [], healthz: checks.healthz, readyz: checks.readyz }[endpoint] ?? [];
  const list = [...checks.livez, ...more];
  if (name === '') return summary(endpoint, list, call.query);
  // By its name each check can be asked for, wherever it counts.
  const all = [...checks.livez, ...checks.readyz];
  const check = all.find((candidate) => candidate.name === name);
  if (check === undefined) return undefined;
  return (await isPassing(check))
    ? textReply(200, 'ok')
    : textReply(500, 'internal server error: failed\n');
}

async function summary(
  endpoint: string,
  list: readonly HealthCheck[],
  query: URLSearchParams,
): Promise<Reply> {
  const excluded = new Set(query.getAll('exclude').flatMap((names) => names.split(',')));
  excluded.delete('');
  const lines: string[] = [];
  let passing = true;
  for (const check of list) {
    if (excluded.delete(check.name)) lines.push(`[+]${check.name} excluded: ok`);
    else if (await isPassing(check)) lines.push(`[+]${check.name} ok`);
    else {
      passing = false;
      lines.push(`[-]${check.name} failed: reason withheld`);
    }
  }
  if (excluded.size > 0) {
    const names = [...excluded].map((name) => JSON.stringify(name)).join(', ');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  if (!passing) return textReply(500, [...lines, `${endpoint} check failed`, ''].join('\n'));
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

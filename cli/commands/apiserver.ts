// `frontdesk apiserver` runs the API server against an external etcd. It is `serve` with a
// mandatory --etcd-servers, so that a missing flag cannot start a built-in store by accident, and
// with an identity Lease.
import { hostname } from 'node:os';
import { apiServer } from '../../apiserver/apimachinery/user-info.ts';
import { parseFlags, UsageError } from '../../cluster/flags/config.ts';
import { keepIdentityLease } from '../../cluster/server/identity-lease.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { logLine } from '../output/stderr-log.ts';
import { run } from './serve.ts';

export async function apiserver(argv: readonly string[]): Promise<number> {
  const config = parseFlags(argv, process.env);
  if (config.etcd === undefined) {
    throw new UsageError(
      'apiserver needs --etcd-servers; use serve to run with the built-in store',
    );
  }
  return run(config, (server, signal) =>
    keepIdentityLease({
      client: server.client(apiServer),
      hostname: hostname(),
      url: server.url,
      clock: systemClock,
      log: logLine,
      signal,
    }),
  );
}

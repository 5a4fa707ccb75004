// `frontdesk apiserver` runs the API server against an external etcd. It is `serve` with a
// mandatory --etcd-servers, so that a missing flag cannot start a built-in store by accident.
import { parseFlags, UsageError } from '../../cluster/flags/config.js';
import { serve } from './serve.js';

export async function apiserver(argv: readonly string[]): Promise<number> {
  if (parseFlags(argv, process.env).etcd === undefined) {
    throw new UsageError(
      'apiserver needs --etcd-servers; use serve to run with the built-in store',
    );
  }
  return serve(argv);
}

// The routes of `frontdesk keys`. Both commands respond with their progress, as lines of JSON, until
// they have finished. The cluster finishes them even if the client disconnects.
//
//   GET  /store/v1/keys                                 the keys and their uses
//   POST /store/v1/keys/encrypt                         encrypts the Secrets with a new key
//   POST /store/v1/keys/replace?member=HEX&dryRun=true  gives these members a new CA and signing keys
//   GET  /store/v1/keys/progress                        follows the command that is running
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { sleep } from '../../../runtime/time/clock.ts';
import { badRequest } from '../../apimachinery/api-error.ts';
import { mapStoreErrors } from '../../storage/store-errors.ts';
import { keyCommandsPrefix } from '../filters/request-info.ts';
import type { Output, Reply, RequestContext } from '../request-context.ts';
import { jsonReply } from '../response/json-body.ts';
import type { KeyCommand, KeyOperations } from './key-types.ts';
import type { StoreRoute, StoreRouteDeps, StoreRouteTable } from './store-routes.ts';

const progressIntervalMs = 200;

export const keyRoutes: StoreRouteTable = [
  ['get', '/store/v1/keys', (context, _, deps) => sendStatus(context, keysOf(deps))],
  ['post', `${keyCommandsPrefix}encrypt`, startCommand('encrypt')],
  ['post', `${keyCommandsPrefix}replace`, startCommand('replace')],
  ['get', `${keyCommandsPrefix}progress`, (context, _, deps) => follow(context, keysOf(deps))],
];

function keysOf({ keys }: StoreRouteDeps): KeyOperations {
  if (keys) return keys;
  throw badRequest('this server manages no keys, because its store is in memory');
}

async function sendStatus(context: RequestContext, keys: KeyOperations): Promise<Reply> {
  return jsonReply(context, await mapStoreErrors(keys.status()));
}

function startCommand(command: KeyCommand): StoreRoute {
  return async (context, _, deps) => {
    const keys = keysOf(deps);
    const isDryRun = context.query.get('dryRun') === 'true';
    const memberIds = context.query.getAll('member');
    await mapStoreErrors(keys.start({ command, memberIds, isDryRun }));
    if (!isDryRun) return follow(context, keys);
    return jsonReply(context, { kind: 'Status', apiVersion: 'v1', status: 'Success' });
  };
}

const follow = (context: RequestContext, keys: KeyOperations): Reply => ({
  type: 'stream',
  code: 200,
  contentType: 'application/jsonl',
  writeBody: (output) => {
    writeProgress(context, keys, output).catch(() => {
      context.disconnect();
    });
  },
});

async function writeProgress(
  context: RequestContext,
  keys: KeyOperations,
  output: Output,
): Promise<void> {
  while (!context.isFinished) {
    const progress = await keys.progress();
    if (!output.write(encodeUtf8(`${JSON.stringify(progress)}\n`))) await output.drained();
    if (progress.running === null) break;
    await sleep(context.clock, progressIntervalMs, context.signal);
  }
  output.end();
}

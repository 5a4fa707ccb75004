// The state of one write request, which the stages of create, update and patch share.
import { formatTime } from '../apimachinery/time.ts';
import type { Resource, StrategyContext } from '../kinds/resource.ts';
import type { ResourceStorage, WriteOptions } from '../storage/index.ts';
import type { WriteParameters } from './query-options.ts';
import { objectTimeMs, type RestDeps } from './rest-deps.ts';
import { sizeOf, type RestRequest } from './rest-request.ts';
import { WriteYielder } from './write-yielder.ts';

export interface WriteContext {
  readonly deps: RestDeps;
  readonly request: RestRequest;
  readonly resource: Resource;
  readonly storage: ResourceStorage;
  readonly parameters: WriteParameters;
  /** The field manager: the `fieldManager` parameter, or else derived from the user agent. */
  readonly manager: string;
  /** The time for the object's timestamps, in RFC 3339 format. */
  readonly now: string;
  /** The context that is passed to the hooks of the kind's strategy. */
  readonly context: StrategyContext;
  readonly yielder: WriteYielder;
}

const maxManagerLength = 128;

export function createWriteContext(
  deps: RestDeps,
  request: RestRequest,
  parameters: WriteParameters,
): WriteContext {
  const { resource, user, warn } = request;
  const now = formatTime(objectTimeMs(deps));
  return {
    deps,
    request,
    resource,
    storage: deps.storage.for(resource),
    parameters,
    manager: parameters.fieldManager || request.userAgent.slice(0, maxManagerLength),
    now,
    context: {
      now,
      random: deps.random,
      user: user.name,
      requester: user,
      warn,
      release: deps.release,
    },
    yielder: new WriteYielder(sizeOf(request), request),
  };
}

/** Returns the options with which the request's object is written to storage. */
export const writeOptions = (
  request: RestRequest,
  { isDryRun }: { readonly isDryRun: boolean },
  skipLock = request.skipLock,
): WriteOptions => ({
  isDryRun,
  skipLock,
  keepsStoredFields: request.keepsStoredFields,
  requestId: request.id,
  user: request.user,
});

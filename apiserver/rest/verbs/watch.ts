// Prepares a watch, which the caller then starts (see PreparedWatch). Invalid requests are rejected
// here, and later failures are sent as an ERROR event.
import type { WatchStart } from '../../storage/index.ts';
import {
  listParameters,
  parseResourceVersion,
  watchListDisabled,
  type ListParameters,
} from '../query-options.ts';
import type { RestRequest, RestReply } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';
import { selectionOf } from '../selector-predicate.ts';
import { escapeFieldValue } from '../../apimachinery/selectors/escape-field-value.ts';

export async function watch(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { resource, namespace, name, query } = request;
  const parameters = listParameters(query, true);
  if (parameters.sendInitialEvents !== undefined && !deps.release.isEnabled('WatchList'))
    throw watchListDisabled();
  // The legacy path /watch/<resource>/<name> selects one object.
  const selectors =
    name === undefined
      ? parameters
      : { ...parameters, fieldSelector: withName(parameters.fieldSelector, name) };
  const selection = selectionOf(resource, namespace, selectors, deps.release);
  const { timeoutSeconds, allowWatchBookmarks } = parameters;
  // The default timeout is random, so that clients do not reconnect together.
  const timeoutMs =
    timeoutSeconds === undefined || timeoutSeconds <= 0
      ? Math.round(deps.minWatchTimeoutMs * (1 + deps.random()))
      : timeoutSeconds * 1000;
  const { isEmpty, ...filter } = selection;
  const options = {
    ...filter,
    ...(isEmpty ? { selects: () => false } : {}),
    bookmarks: allowWatchBookmarks,
    timeoutMs,
  };
  const from = startingPoint(parameters);
  const { start } = await deps.storage.for(resource).watch(from, options, request);
  return { type: 'watch', timeoutMs, start };
}

const withName = (selector: string, name: string): string =>
  `${selector === '' ? '' : `${selector},`}metadata.name=${escapeFieldValue(name)}`;

/** An unset or "0" resourceVersion starts with the current state, as does sendInitialEvents. */
function startingPoint(parameters: ListParameters): WatchStart {
  const { resourceVersion, sendInitialEvents, allowWatchBookmarks } = parameters;
  const revision = parseResourceVersion(resourceVersion);
  const sendsInitialState = sendInitialEvents ?? revision === 0;
  if (!sendsInitialState) return revision === 0 ? { type: 'now' } : { type: 'after', revision };
  const version =
    resourceVersion === ''
      ? ({ type: 'fresh' } as const)
      : revision === 0
        ? ({ type: 'any' } as const)
        : ({ type: 'at-least', revision } as const);
  return { type: 'state', version, endBookmark: allowWatchBookmarks };
}

// Serves LIST: resolves the resourceVersion, selectors and page, then reads the watch cache.
import { badRequest } from '../../apimachinery/api-error.ts';
import { decodeContinue, type ListVersion } from '../../storage/index.ts';
import { listParameters, parseResourceVersion, type ListParameters } from '../query-options.ts';
import type { RestRequest, RestReply } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';
import { selectionOf } from '../selector-predicate.ts';

export async function list(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { resource, namespace, query } = request;
  const parameters = listParameters(query, false);
  const selection = selectionOf(resource, namespace, parameters, deps.release);
  const storage = deps.storage.for(resource);
  const version = listVersion(parameters);
  if (selection.isEmpty) {
    const page = await storage.emptyList(version.type === 'exact' ? { type: 'fresh' } : version);
    return { type: 'list', page };
  }
  const { limit, continueToken } = parameters;
  const page = await storage.list({
    ...selection,
    version,
    limit: Math.max(limit, 0),
    continueToken,
    hold: request.hold,
    onUnreadable: ({ message }) => {
      request.warn(`the list is incomplete: ${message}`);
    },
  });
  return { type: 'list', page };
}

function listVersion(parameters: ListParameters): ListVersion {
  const { resourceVersion, resourceVersionMatch, limit, continueToken } = parameters;
  if (continueToken !== '') {
    if (resourceVersion !== '' && resourceVersion !== '0') {
      decodeContinue('', continueToken); // An invalid token takes precedence.
      throw badRequest('specifying resource version is not allowed when using continue');
    }
    return { type: 'fresh' };
  }
  if (resourceVersion === '') return { type: 'fresh' };
  const revision = parseResourceVersion(resourceVersion);
  if (revision === 0) return { type: 'any' };
  if (resourceVersionMatch === 'Exact') return { type: 'exact', revision };
  // Legacy semantics: without resourceVersionMatch, a limit implies an exact match.
  if (resourceVersionMatch === '' && limit > 0) return { type: 'exact', revision };
  return { type: 'at-least', revision };
}

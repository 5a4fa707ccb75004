// Lets the `Applier`, which does the work of `kubectl apply`, call the API server in process,
// because HTTP would take longer than the writes themselves. Errors are converted to those that it
// would get over HTTP.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { ServerError } from '../../../cluster/client/api-client.js';
import type { ObjectEndpoint, WriteOptions } from '../../../cluster/client/object-endpoint.js';

export function localEndpoint(
  client: LocalClient,
  object: KubeObject,
  options: WriteOptions,
): ObjectEndpoint {
  const { fieldManager, fieldValidation, onWarning } = options;
  const write = { fieldManager, fieldValidation, onWarning };
  // The casts are safe because the applier sends only objects.
  return {
    options,
    get: () =>
      client
        .get(object)
        .catch((error: unknown) =>
          error instanceof ApiError && error.code === 404 ? undefined : throwAsOverHttp(error),
        ),
    create: (body) => client.create(body as KubeObject, write).catch(throwAsOverHttp),
    patch: (type, body, applyOptions) =>
      (type === 'apply'
        ? client.apply(body as KubeObject, { ...write, ...applyOptions })
        : client.patch(object, body as object, { ...write, type })
      ).catch(throwAsOverHttp),
  };
}

function throwAsOverHttp(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  const { message = '' } = error.toStatus();
  const fields = error.details?.causes?.flatMap(({ field }) => field ?? []);
  throw new ServerError(error.code, `error from server (${error.reason}): ${message}`, fields);
}

// Lets the `Applier`, which does the work of `kubectl apply`, call the API server in process,
// because HTTP would take longer than the writes themselves. Errors are converted to those that it
// would get over HTTP.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { ServerError } from '../../../client/api-client.ts';
import type { ObjectEndpoint, WriteOptions } from '../../../client/object-endpoint.ts';

/**
 * Returns the operations on one object. `target` only identifies it; each write has its own body.
 */
export function localEndpoint(
  client: LocalClient,
  target: KubeObject,
  options: WriteOptions,
): ObjectEndpoint {
  const { fieldManager, fieldValidation, onWarning } = options;
  const clientOptions = { fieldManager, fieldValidation, onWarning };
  // The casts are safe because the applier sends only objects.
  return {
    options,
    get: () => client.get(target).catch(ignoreNotFound),
    create: (body) => client.create(body as KubeObject, clientOptions).catch(throwAsOverHttp),
    patch: (type, body, applyOptions) =>
      (type === 'apply'
        ? client.apply(body as KubeObject, { ...clientOptions, ...applyOptions })
        : client.patch(target, body as object, { ...clientOptions, type })
      ).catch(throwAsOverHttp),
  };
}

function ignoreNotFound(error: unknown): undefined {
  const isNotFound = error instanceof ApiError && error.code === 404;
  if (!isNotFound) throwAsOverHttp(error);
  return undefined;
}

function throwAsOverHttp(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  const status = error.toStatus();
  throw new ServerError(
    error.code,
    `error from server (${error.reason}): ${status.message ?? ''}`,
    status,
  );
}

// The client with which controllers read and delete the objects of extension API servers. The
// backend authorizes the controller's user, as it does for kube-controller-manager.
import type { IncomingMessage } from 'node:http';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import { ApiError, serviceUnavailable } from '../../apiserver/apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type {
  AggregatedClient,
  AggregatedRef,
  AggregatedResource,
} from '../../controllers/framework/aggregated-apis.ts';
import { readText, send } from '../../apiserver/http/proxy/backend-request.ts';
import { identityHeaders } from '../../apiserver/http/proxy/headers.ts';
import { toRequestTarget } from '../../apiserver/http/proxy/reverse-proxy.ts';
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.ts';
import { parseObject } from './documents.ts';
import { maxResponseBytes, messageOf, withTimeout, type Endpoint } from './extension-server.ts';

const requestTimeoutMs = 10_000;
const pageSize = '500';
const watchSeconds = '600';

interface BackendCall extends Pick<AggregatedRef, 'resource'> {
  readonly method: string;
  readonly namespace?: string | undefined;
  readonly name?: string;
  readonly query?: Record<string, string>;
  readonly body?: object;
}

/** Resolves to a successful response, whose body has not been read. */
async function sendCall(
  endpoint: Endpoint | undefined,
  user: UserInfo,
  call: BackendCall,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const { method, resource, namespace, name, query, body } = call;
  if (endpoint === undefined) throw new Error('the APIService is not available');
  const scope = namespace === undefined ? [] : ['namespaces', namespace];
  const segments = [resource.group, resource.version, scope, resource.plural, name ?? []].flat();
  const isList = name === undefined && query?.['watch'] === undefined;
  const text = body === undefined ? '' : stringifyJson(body);
  const { code, message } = await send(endpoint, {
    method,
    path: toRequestTarget(`/apis/${segments.join('/')}`, String(new URLSearchParams(query))),
    headers: {
      ...identityHeaders(user),
      host: endpoint.authority,
      accept: `application/json;as=PartialObjectMetadata${isList ? 'List' : ''};g=meta.k8s.io;v=v1,application/json`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'content-length': String(Buffer.byteLength(text)),
    },
    signal,
    writeBody: (request) => request.end(text),
  });
  if (code < 300) return message;
  // A 404 that is not a Status does not show that the object is gone.
  const status = parseObject(await readText(message, maxResponseBytes));
  if (status['kind'] !== 'Status') throw new Error(`bad status: ${code}`);
  throw new ApiError(code, getString(status, 'reason'), getString(status, 'message'));
}

export function createAggregatedClient(
  endpointOf: (resource: AggregatedResource) => Endpoint | undefined,
  user: UserInfo,
  lifetime: AbortSignal,
): AggregatedClient {
  const open = (call: BackendCall, signal: AbortSignal): Promise<IncomingMessage> =>
    sendCall(endpointOf(call.resource), user, call, signal);
  const request = (call: BackendCall): Promise<JsonObject> =>
    withTimeout(lifetime, requestTimeoutMs, async (signal) =>
      parseObject((await readText(await open(call, signal), maxResponseBytes)) || '{}'),
    ).catch((error: unknown) => {
      if (error instanceof ApiError) throw error;
      const { group, version } = call.resource;
      throw serviceUnavailable(`${group}/${version}: ${messageOf(error)}`);
    });
  return {
    get: async (ref) => {
      const object = toPartialObject(await request({ ...ref, method: 'GET' }));
      // An owner with another UID counts as deleted.
      if (object.metadata.uid === '') throw serviceUnavailable(`${ref.name} has no UID`);
      return object;
    },
    list: async (resource, namespace) => {
      const items: KubeObject[] = [];
      for (let continueToken = ''; ;) {
        const query = { limit: pageSize, ...(continueToken !== '' && { continue: continueToken }) };
        const page = await request({ method: 'GET', resource, namespace, query });
        for (const item of getObjects(page, 'items')) items.push(toPartialObject(item));
        const nextToken = getString(page, 'metadata', 'continue');
        if (nextToken === '' || nextToken === continueToken)
          return { items, resourceVersion: getString(page, 'metadata', 'resourceVersion') };
        continueToken = nextToken;
      }
    },
    async *watch(resource, resourceVersion) {
      const query = { watch: 'true', resourceVersion, timeoutSeconds: watchSeconds };
      for await (const line of linesOf(await open({ method: 'GET', resource, query }, lifetime))) {
        const event = parseObject(line);
        yield {
          type: getString(event, 'type'),
          object: toPartialObject(getObject(event, 'object')),
        };
      }
    },
    delete: async (ref, options) => {
      const body = { kind: 'DeleteOptions', apiVersion: 'v1', ...options };
      await request({ ...ref, method: 'DELETE', body });
    },
    updateMetadata: async (ref, { metadata }) => {
      // In a merge patch, null removes a field.
      const { uid, resourceVersion, ownerReferences = null, finalizers = null } = metadata;
      const body = { metadata: { uid, resourceVersion, ownerReferences, finalizers } };
      await request({ ...ref, method: 'PATCH', body });
    },
  };
}

async function* linesOf(message: IncomingMessage): AsyncGenerator<string> {
  let partial = '';
  // Safe because an encoding is set on the stream.
  for await (const chunk of message.setEncoding('utf8') as AsyncIterable<string>) {
    const lines = (partial + chunk).split('\n');
    partial = lines.pop() ?? '';
    if (partial.length > maxResponseBytes) throw new Error('a watch event is too large');
    yield* lines.filter((line) => line.trim() !== '');
  }
}

/** Keeps the metadata that controllers use, with the types that they expect. */
function toPartialObject(value: JsonObject | undefined): KubeObject {
  const rawMetadata = getObject(value, 'metadata');
  const metadata: KubeObject['metadata'] = {
    name: getString(rawMetadata, 'name'),
    uid: getString(rawMetadata, 'uid'),
    resourceVersion: getString(rawMetadata, 'resourceVersion'),
    finalizers: [...getStrings(rawMetadata, 'finalizers')],
    ownerReferences: getObjects(rawMetadata, 'ownerReferences').map((owner) => ({
      ...owner,
      apiVersion: getString(owner, 'apiVersion'),
      kind: getString(owner, 'kind'),
      name: getString(owner, 'name'),
      uid: getString(owner, 'uid'),
      ...('blockOwnerDeletion' in owner && {
        blockOwnerDeletion: getBool(owner, 'blockOwnerDeletion'),
      }),
    })),
  };
  for (const name of ['namespace', 'deletionTimestamp'] as const)
    if (getString(rawMetadata, name) !== '') metadata[name] = getString(rawMetadata, name);
  return { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata', metadata };
}

// Stubs for log, exec, attach, portforward and proxy. There is no kubelet or endpoint behind this
// server, so they return the errors that kube-apiserver returns when it cannot reach one. Pods
// on simulated nodes are passed to the simulation.
import { authorizationError } from '../../auth/authorization/authorizer.js';
import { withImpersonatorCheck } from '../../auth/authorization/impersonation.js';
import type { AdmissionRequest } from '../../admission/chain.js';
import {
  ApiError,
  badRequest,
  forbidden,
  serviceUnavailable,
} from '../../apimachinery/api-error.js';
import type { GroupVersionKind, KubeObject } from '../../apimachinery/kube-object.js';
import { getObjects, getString } from '../../kinds/validation/field-accessors.js';
import { findObject } from '../verbs/get.js';
import { withRequestChanges, type RestRequest, type RestReply } from '../rest-request.js';
import type { RestDeps } from '../rest-deps.js';
import { checkLogOptions } from './log-options.js';

export async function connect(rest: RestDeps, call: RestRequest): Promise<RestReply> {
  const { resource, subresource } = call;
  if (subresource === 'log') checkLogOptions(call.name ?? '', call.query);
  else await admit(rest, call);
  if (call.verb === 'get' && streams.has(subresource)) await requireCreatePermission(rest, call);
  const { name, port } =
    subresource === 'proxy' ? parseProxyTarget(call) : { name: call.name ?? '', port: '' };
  const object = await findObject(
    rest,
    withRequestChanges(call, { name, query: new URLSearchParams() }),
  );
  if (resource.plural === 'services') {
    const ports = getObjects(object, 'spec', 'ports');
    if (/^\d+$/.test(port) && !ports.some((one) => one['port'] === Number(port)))
      throw serviceUnavailable(`no service port ${port} found for service "${name}"`);
    throw serviceUnavailable(`no endpoints available for service "${name}"`);
  }
  if (resource.plural === 'nodes') {
    throw serviceUnavailable(`error trying to reach service: no kubelet answers for node ${name}`);
  }
  if (takesContainer.has(subresource ?? '')) checkContainer(call, object);
  const nodeName = getString(object, 'spec', 'nodeName');
  if (nodeName === '') {
    // An unscheduled Pod has no logs.
    if (subresource === 'log') return { type: 'nothing' };
    throw badRequest(`pod ${name} does not have a host assigned`);
  }
  const simulated = await rest.simulation?.connectToPod(rest, call, object);
  if (simulated !== undefined) return simulated;
  throw new ApiError(
    500,
    'InternalError',
    `Internal error occurred: error dialing backend: no kubelet answers for node ${nodeName}`,
  );
}

const streams: ReadonlySet<string | undefined> = new Set(['exec', 'attach', 'portforward']);

/** A WebSocket upgrade is a GET, but it can run commands, so it also requires the `create` verb. */
async function requireCreatePermission(rest: RestDeps, call: RestRequest): Promise<void> {
  const { resource, subresource = '', namespace = '', name = '', user } = call;
  const { group, version, plural } = resource;
  const attributes = { group, version, plural, subresource, namespace, name };
  const action = { user, verb: 'create', resource: attributes, path: '', waiter: call };
  const decision = await withImpersonatorCheck(rest.authorizer).authorize(action);
  if (decision.allowed) return;
  throw decision.error === undefined
    ? forbidden(resource, name, decision.reason)
    : authorizationError(action, decision);
}

const takesContainer: ReadonlySet<string> = new Set(['log', 'exec', 'attach']);

/** Checks that the named container exists, or that the Pod has only one if none is named. */
function checkContainer({ name = '', query }: RestRequest, pod: KubeObject): void {
  const lists = ['initContainers', 'containers', 'ephemeralContainers'];
  const names = lists
    .flatMap((list) => getObjects(pod, 'spec', list))
    .map((one) => getString(one, 'name'));
  const requested = query.get('container') ?? '';
  if (requested === '' && getObjects(pod, 'spec', 'containers').length > 1)
    throw badRequest(
      `a container name must be specified for pod ${name}, choose one of: [${names.join(' ')}]`,
    );
  if (requested !== '' && !names.includes(requested))
    throw badRequest(`container ${requested} is not valid for pod ${name}`);
}

/** Parses a proxy target, which may have a scheme and a port: `https:name:443`. */
function parseProxyTarget({ resource, name: target = '' }: RestRequest): {
  name: string;
  port: string;
} {
  const parts = target.split(':');
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  if (parts.length > 3 || name === '' || !['', 'http', 'https'].includes(scheme))
    throw badRequest(`invalid ${resource.singular} request ${JSON.stringify(target)}`);
  return { name, port };
}

/** Runs admission before the Pod is looked up, so that webhooks and policies can deny a CONNECT. */
async function admit(rest: RestDeps, call: RestRequest): Promise<void> {
  const {
    resource,
    subresource = '',
    namespace,
    name = '',
    user,
    warn,
    annotate,
    signal,
    id,
  } = call;
  const request: AdmissionRequest = {
    operation: 'CONNECT',
    resource,
    subresource,
    namespace,
    name,
    object: connectionOptions(resource.subresources[subresource]?.kind, call.query),
    oldObject: undefined,
    user,
    isDryRun: false,
    options: () => null,
    warn,
    annotate,
    signal,
    id,
    guards: [],
  };
  await rest.admission.mutate(request);
  await rest.admission.validate(request);
}

const booleanOptions = ['stdin', 'stdout', 'stderr', 'tty'];

/** Builds PodExecOptions or a similar options object from the query. */
function connectionOptions(kind: GroupVersionKind | undefined, query: URLSearchParams): KubeObject {
  const options: KubeObject = { kind: kind?.kind ?? '', apiVersion: 'v1', metadata: {} };
  for (const name of booleanOptions)
    if (query.has(name)) options[name] = /^(1|true)$/.test(query.get(name) ?? '');
  for (const name of ['container', 'path']) if (query.has(name)) options[name] = query.get(name);
  if (query.has('command')) options['command'] = query.getAll('command');
  if (query.has('ports')) options['ports'] = query.getAll('ports').map(Number);
  return options;
}

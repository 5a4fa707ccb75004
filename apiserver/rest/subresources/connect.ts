// Handles log, exec, attach, portforward and proxy. Pods on simulated nodes are passed to the
// simulation. For all others it returns a target, to which only the HTTP layer connects.
import { authorizationError } from '../../auth/authorization/authorizer.ts';
import { withImpersonatorCheck } from '../../auth/authorization/impersonation.ts';
import {
  badRequest,
  forbidden,
  internalError,
  serviceUnavailable,
  type ApiError,
} from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { getObjects, getString, getStrings } from '../../apimachinery/field-accessors.ts';
import { admissionRequestOf } from '../admission-request.ts';
import { findObject } from '../verbs/get.ts';
import { withRequestChanges, type RestRequest, type RestReply } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';
import { readBoolean, readInteger } from '../query-options.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';
import {
  forbiddenField,
  invalid,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import { timeError } from '../../apimachinery/time.ts';
import { markDenied } from '../../auth/authorization/denial.ts';

const loadTargets = loadOnDemand(() => import('./proxy-targets.ts'));

export async function connect(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { resource, subresource } = request;
  if (subresource === 'log') checkLogOptions(request.name ?? '', request.query);
  const options = subresource === 'log' ? connectionOptions(request) : await admit(deps, request);
  if (request.verb === 'get' && streams.has(subresource))
    await requireCreatePermission(deps, request);
  const { name, ...endpoint } =
    subresource === 'proxy'
      ? parseProxyTarget(request)
      : { scheme: '', name: request.name ?? '', port: '' };
  const object = await findObject(
    deps,
    withRequestChanges(request, { name, query: new URLSearchParams() }),
  );
  if (resource.plural === 'services') checkServicePort(object, endpoint.port);
  if (resource.plural === 'pods') {
    if (takesContainer.has(subresource ?? '')) checkContainer(options, object);
    if (getString(object, 'spec', 'nodeName') === '') {
      // An unscheduled Pod has no logs.
      if (subresource === 'log') return { type: 'nothing' };
      throw badRequest(`pod ${name} does not have a host assigned`);
    }
    const simulated = await deps.simulation?.connectToPod(withOptions(request, options), object);
    if (simulated !== undefined) return simulated;
  }
  const { proxy } = deps;
  const targetRequest = { deps, request, object, options, ...endpoint };
  const target = proxy && (await (await loadTargets()).findTarget({ ...targetRequest, proxy }));
  if (target === undefined) throw unreachableError(resource.plural, object);
  return { type: 'proxy', target };
}

/** Puts the admitted container and command in the query, from which a simulated Node reads them. */
function withOptions(request: RestRequest, options: KubeObject): RestRequest {
  if (request.subresource !== 'exec') return request;
  const query = new URLSearchParams({ container: getString(options, 'container') });
  for (const word of getStrings(options, 'command')) query.append('command', word);
  return withRequestChanges(request, { query });
}

function unreachableError(plural: string, object: KubeObject): ApiError {
  const { name = '' } = object.metadata;
  if (plural === 'services')
    return serviceUnavailable(`no endpoints available for service "${name}"`);
  if (plural === 'nodes')
    return serviceUnavailable(`error trying to reach service: no kubelet answers for node ${name}`);
  const nodeName = getString(object, 'spec', 'nodeName');
  return internalError(`error dialing backend: no kubelet answers for node ${nodeName}`);
}

function checkServicePort(service: KubeObject, port: string): void {
  const ports = getObjects(service, 'spec', 'ports');
  const { name = '' } = service.metadata;
  if (/^\d+$/.test(port) && !ports.some((one) => one['port'] === Number(port)))
    throw serviceUnavailable(`no service port ${port} found for service "${name}"`);
}

const streams: ReadonlySet<string | undefined> = new Set(['exec', 'attach', 'portforward']);

/** A WebSocket upgrade is a GET, but it can run commands, so it also requires the `create` verb. */
async function requireCreatePermission(deps: RestDeps, request: RestRequest): Promise<void> {
  const { resource, subresource = '', namespace = '', name = '', user } = request;
  const { group, version, plural } = resource;
  const attributes = { group, version, plural, subresource, namespace, name };
  const action = { user, verb: 'create', resource: attributes, path: '', waiter: request };
  const decision = await withImpersonatorCheck(deps.authorizer).authorize(action);
  if (decision.allowed) return;
  throw decision.error === undefined
    ? markDenied(forbidden(resource, name, decision.reason), action.verb, attributes)
    : authorizationError(action, decision);
}

const takesContainer: ReadonlySet<string> = new Set(['log', 'exec', 'attach']);

/** Checks that the named container exists, or that the Pod has only one if none is named. */
function checkContainer(options: KubeObject, pod: KubeObject): void {
  const { name = '' } = pod.metadata;
  const lists = ['initContainers', 'containers', 'ephemeralContainers'];
  const names = lists
    .flatMap((list) => getObjects(pod, 'spec', list))
    .map((one) => getString(one, 'name'));
  const requested = getString(options, 'container');
  if (requested === '' && getObjects(pod, 'spec', 'containers').length > 1)
    throw badRequest(
      `a container name must be specified for pod ${name}, choose one of: [${names.join(' ')}]`,
    );
  if (requested !== '' && !names.includes(requested))
    throw badRequest(`container ${requested} is not valid for pod ${name}`);
}

/** Parses a proxy target, which may have a scheme and a port: `https:name:443`. */
function parseProxyTarget(request: RestRequest): Record<'scheme' | 'name' | 'port', string> {
  const { resource, name: target = '' } = request;
  const parts = target.split(':');
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  if (parts.length > 3 || name === '' || !['', 'http', 'https'].includes(scheme))
    throw badRequest(`invalid ${resource.singular} request ${JSON.stringify(target)}`);
  return { scheme, name, port };
}

/**
 * Runs admission before the Pod is looked up, so that webhooks and policies can deny a CONNECT.
 * Returns the admitted options.
 */
async function admit(deps: RestDeps, request: RestRequest): Promise<KubeObject> {
  if (request.query.has('dryRun')) throw badRequest('dryRun is not supported');
  const options = connectionOptions(request);
  const attributes = admissionRequestOf(request, {
    operation: 'CONNECT',
    object: options,
    options: () => null,
  });
  await deps.admission.mutate(attributes);
  await deps.admission.validate(attributes);
  return attributes.object ?? options;
}

const booleanOptions = ['stdin', 'stdout', 'stderr', 'tty'];

/** Builds PodExecOptions or a similar options object from the request. */
function connectionOptions(request: RestRequest): KubeObject {
  const { resource, subresource = '', query, subpath = '' } = request;
  const kind = resource.subresources[subresource]?.kind.kind ?? '';
  const options: KubeObject = { kind, apiVersion: 'v1', metadata: {} };
  // The query of a proxy request belongs to its backend.
  if (subresource === 'proxy') return subpath === '' ? options : { ...options, path: subpath };
  for (const name of booleanOptions) if (readBoolean(query, name) === true) options[name] = true;
  if (query.has('container')) options['container'] = query.get('container');
  if (query.has('command')) options['command'] = query.getAll('command');
  if (query.has('ports')) options['ports'] = query.getAll('ports').join().split(',').map(Number);
  return options;
}

/** Validates PodLogOptions. Throws 400 for an unparsable value and 422 for an invalid one. */
function checkLogOptions(podName: string, query: URLSearchParams): void {
  const sinceSeconds = readInteger(query, 'sinceSeconds');
  const sinceTime = query.get('sinceTime');
  const parseError = sinceTime ? timeError(sinceTime) : undefined;
  if (parseError !== undefined) throw badRequest(parseError);
  const tailLines = readInteger(query, 'tailLines');
  const limitBytes = readInteger(query, 'limitBytes');

  const errors: FieldError[] = [];
  if (tailLines !== undefined && tailLines < 0)
    errors.push(invalid('tailLines', tailLines, 'must be greater than or equal to 0'));
  if (limitBytes !== undefined && limitBytes < 1)
    errors.push(invalid('limitBytes', limitBytes, 'must be greater than 0'));
  if (sinceSeconds !== undefined && sinceTime !== null)
    errors.push(
      forbiddenField('[]', 'at most one of `sinceTime` or `sinceSeconds` may be specified'),
    );
  else if (sinceSeconds !== undefined && sinceSeconds < 1)
    errors.push(invalid('sinceSeconds', sinceSeconds, 'must be greater than 0'));
  // Its feature gate, PodLogsQuerySplitStreams, is off.
  if (query.has('stream')) errors.push(forbiddenField('stream', 'may not be specified'));
  if (errors.length > 0) throw invalidObject({ group: '', kind: 'PodLogOptions' }, podName, errors);
}

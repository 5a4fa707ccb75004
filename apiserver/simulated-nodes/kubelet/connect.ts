// Answers the requests that kube-apiserver would forward to a kubelet. It opens no connection.
import { badRequest, serviceUnavailable } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { Node, Pod } from '../../controllers/framework/reconcile/objects.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import type { RestReply, RestRequest } from '../../rest/rest-request.js';
import { isKubeletRunning, isSimulatedNode } from '../nodes.js';
import { openLog, type LogDeps } from './logs.js';

export async function connectToPod(
  { rest, ...deps }: Omit<LogDeps, 'pods'> & { readonly rest: RestDeps },
  { resource, subresource = '', query }: RestRequest,
  object: KubeObject,
): Promise<RestReply | undefined> {
  // Safe because only Pods reach this function.
  const pod = object as Pod;
  const { nodeName = '' } = pod.spec;
  const nodes = rest.catalog.find('', 'v1', 'nodes');
  const entry = nodes && (await cacheOf(rest, nodes).get(nodeName, { type: 'fresh' }));
  // Safe because the cache holds Nodes.
  const node = entry?.read() as Node | undefined;
  if (!isSimulatedNode(node)) return undefined;
  if (subresource !== 'log') {
    const action = subresource === 'portforward' ? 'port-forward' : subresource;
    throw badRequest(
      `${action} is not supported: pod ${pod.metadata.name} is simulated, and no container is running`,
    );
  }
  if (!isKubeletRunning(node)) throw serviceUnavailable(`simulated node ${nodeName} is stopped`);
  return { type: 'text', start: openLog(pod, query, { ...deps, pods: cacheOf(rest, resource) }) };
}

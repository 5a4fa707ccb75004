// Answers the requests that kube-apiserver would forward to a kubelet. It opens no connection.
import {
  badRequest,
  internalError,
  serviceUnavailable,
} from '../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { Node, Pod } from '../../apiserver/kinds/objects.ts';
import type { RestReply, RestRequest, ScriptedCommand } from '../../apiserver/rest/rest-request.ts';
import { isKubeletRunning, isSimulatedNode } from '../nodes.ts';
import { openLog, type LogDeps } from './logs.ts';
import { containerStatusOf } from './pod-status.ts';
import type { ControllerApi } from '../../controllers/framework/controller-api.ts';
import { listerFor } from '../../controllers/framework/listed-kinds.ts';

export interface ExecTarget {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
}

export interface ExecScriptSource {
  readonly isEmpty: boolean;
  /** Resolves to undefined if the command has no script. */
  find(target: ExecTarget): Promise<ScriptedCommand | undefined>;
}

interface ConnectDeps extends Omit<LogDeps, 'pods'> {
  readonly api: ControllerApi;
  readonly execScripts: ExecScriptSource | undefined;
}

export async function connectToPod(
  { api, execScripts, ...deps }: ConnectDeps,
  { resource, subresource = '', query }: RestRequest,
  object: KubeObject,
): Promise<RestReply | undefined> {
  // Safe because only Pods reach this function.
  const pod = object as Pod;
  const { nodeName = '' } = pod.spec;
  const entry = await listerFor(api, 'Node').get(nodeName);
  // Safe because the cache holds Nodes.
  const node = entry?.read() as Node | undefined;
  if (!isSimulatedNode(node)) return undefined;
  const action = subresource === 'portforward' ? 'port-forward' : subresource;
  const unsupported = `${action} is not supported: pod ${pod.metadata.name} is simulated, and no container is running`;
  const scripts = subresource === 'exec' ? execScripts : undefined;
  const words = query.getAll('command');
  const noScript = `no exec rule matches ${JSON.stringify(words.join(' '))}, and exec without a rule is not supported: pod ${pod.metadata.name} is simulated`;
  if (scripts?.isEmpty === true) throw badRequest(noScript);
  if (subresource !== 'log' && scripts === undefined) throw badRequest(unsupported);
  if (!isKubeletRunning(node)) throw serviceUnavailable(`simulated node ${nodeName} is stopped`);
  if (scripts !== undefined) {
    const { namespace = '', name } = pod.metadata;
    const container = query.get('container') || (pod.spec.containers[0]?.name ?? '');
    if (containerStatusOf(pod, container)?.state?.running === undefined)
      throw internalError(`unable to upgrade connection: container not found ("${container}")`);
    const command = await scripts.find({ namespace, pod: name, container, command: words });
    if (command !== undefined) return { type: 'exec', command };
    throw badRequest(noScript);
  }
  return { type: 'text', start: openLog(pod, query, { ...deps, pods: api.lister(resource) }) };
}

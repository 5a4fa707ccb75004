// Sends the topics' cases to the kube-apiserver in KUBE_BIN_DIR.
import { execFileSync } from 'node:child_process';
import { realBinary, withRealServer } from '../fields/servers.ts';
import { observe, servers, warningsOf } from './observe.ts';

let realMinor;

/** Returns, for example, 36 for Kubernetes 1.36.4. */
export const readRealMinor = () =>
  (realMinor ??= Number(/v1\.(\d+)/.exec(execFileSync(realBinary, ['--version']))[1]));

const methods = { create: 'POST', update: 'PUT', delete: 'DELETE' };

const senderTo =
  (api) =>
  async (verb, { resource, name, subresource, query = '', body, asTable }) => {
    const path = ['/api/v1/namespaces/default', resource, name, subresource].filter(Boolean);
    const headers = asTable ? { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' } : {};
    const send = () => api.send(methods[verb], `${path.join('/')}?${query}`, body, { headers });
    let response = await send();
    // No topic has two Services, but the server can keep the address of one that was deleted.
    if (response.text.includes('provided IP is already allocated')) {
      await api.delete('/apis/networking.k8s.io/v1/ipaddresses');
      response = await send();
    }
    return { code: response.code, body: response.json, warnings: warningsOf(response) };
  };

/** These plugins would change or reject a Pod, which frontdesk's rules see without admission. */
const disabledPlugins = () => [
  'ServiceAccount',
  'Priority',
  'DefaultTolerationSeconds',
  'RuntimeClass',
  ...(readRealMinor() >= 36 ? ['PodResizeValidator'] : []),
];

/** Calls `onAnswers` with each topic and the lines of its cases. */
export async function collectRealAnswers(topics, onAnswers) {
  for (const [server, { serviceIpRanges, allowPrivileged, gates }] of Object.entries(servers)) {
    const pending = topics.filter((topic) => topic.server === server);
    if (pending.length === 0) continue;
    const flags = {
      'service-cluster-ip-range': serviceIpRanges.join(),
      'allow-privileged': allowPrivileged,
      'feature-gates': gates.map((gate) => `${gate}=true`).join(),
      'disable-admission-plugins': disabledPlugins().join(),
    };
    await withRealServer(async (api) => {
      for (const topic of pending) {
        const answers = await Array.fromAsync(observe(topic, senderTo(api)), ({ lines }) => lines);
        await onAnswers(topic, answers);
      }
    }, flags);
  }
}

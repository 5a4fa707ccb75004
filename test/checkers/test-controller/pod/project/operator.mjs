// Works only in a Pod: it uses the ServiceAccount's files, and serves a webhook on a fixed port. The
// webhook rejects the name `forbidden` with a description of what this process sees.
import { existsSync, readFileSync } from 'node:fs';
import { createServer, get, request as send } from 'node:https';
import { networkInterfaces } from 'node:os';
import { json } from 'node:stream/consumers';

const read = (path) => readFileSync(path, 'utf8');
const account = '/var/run/secrets/kubernetes.io/serviceaccount';
const {
  KUBERNETES_SERVICE_HOST: host,
  KUBERNETES_SERVICE_PORT: port,
  USER_KUBECONFIG,
} = process.env;
if (host === undefined) throw new Error('unable to load in-cluster configuration');
const headers = {
  authorization: `Bearer ${read(`${account}/token`)}`,
  'content-type': 'application/json',
};
const api = { host, port, headers, ca: read(`${account}/ca.crt`) };
const path = '/api/v1/namespaces/default/configmaps';

const describe = () => ({
  args: process.argv.slice(2),
  namespace: read(`${account}/namespace`),
  variable: process.env.level,
  file: read('/etc/frontdesk-test/level'),
  subPath: read('/frontdesk-level'),
  interfaces: Object.keys(networkInterfaces()),
  userKubeconfig: USER_KUBECONFIG && existsSync(USER_KUBECONFIG) ? read(USER_KUBECONFIG) : '',
});

const [cert, key] = ['tls.crt', 'tls.key'].map((name) => read(`/frontdesk-test/certs/${name}`));
createServer({ cert, key }, async (incoming, outgoing) => {
  const { apiVersion, kind, request } = await json(incoming);
  const status = { message: JSON.stringify(describe()) };
  const response = { uid: request.uid, allowed: request.name !== 'forbidden', status };
  outgoing.setHeader('content-type', 'application/json');
  outgoing.end(JSON.stringify({ apiVersion, kind, response }));
}).listen(443, () => {
  const configMap = JSON.stringify({ metadata: { name: 'started' } });
  send({ ...api, path, method: 'POST' }, (response) => response.resume()).end(configMap);
  get({ ...api, path: `${path}?watch=1` }, (watch) => {
    console.log(`watch: ${watch.statusCode}`);
    watch.resume();
  });
});

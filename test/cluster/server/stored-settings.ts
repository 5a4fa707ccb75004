// Three starts on one store, with other values of the flags that frontdesk and kube-apiserver both
// have. Both servers must give the results that are listed here.
import { join } from 'node:path';
import { until } from '../../support/until.ts';

const services = '/api/v1/namespaces/default/services';
const trust = '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication';

async function createService(api, spec) {
  const metadata = { generateName: 'web-' };
  let response;
  // The allocator of kube-apiserver learns of a new range through an informer.
  await until(async () => {
    response = await api.post(services, { metadata, spec: { ports: [{ port: 80 }], ...spec } });
    return response.code !== 500;
  });
  expect(response).toMatchObject({ code: 201 });
  return response.json.spec;
}

const readTrust = (key) => async (api) => (await api.get(trust)).json.data?.[key];
const readTrustList = (key) => async (api) => JSON.parse((await readTrust(key)(api)) ?? '[]');
const codeOf = (path) => async (api) => (await api.get(path)).code;

/** The values are merged, because other servers may still use the earlier ones. */
const mergedList = (flag) => ({
  values: ['a', 'b', 'b'],
  observe: readTrustList(flag),
  expected: [
    ['a', 'b'],
    ['a', 'b'],
  ],
});

/** Each case has a value for each start, and the result that `observe` gives after each restart. */
export const sharedCases = {
  'service-cluster-ip-range': {
    values: ['10.43.0.0/16', '10.43.0.0/16,fd00:43::/112', '10.99.0.0/16'],
    observe: async (api) => {
      const cidr = await api.get('/apis/networking.k8s.io/v1/servicecidrs/kubernetes');
      const { clusterIPs } = await createService(api, { ipFamilyPolicy: 'PreferDualStack' });
      const { clusterIP } = (await api.get(`${services}/kubernetes`)).json.spec;
      return [cidr.json.spec.cidrs.join(), clusterIP, ...clusterIPs.map((ip) => ip.slice(0, 5))];
    },
    expected: [
      ['10.43.0.0/16,fd00:43::/112', '10.43.0.1', '10.43', 'fd00:'],
      ['10.43.0.0/16,fd00:43::/112', '10.43.0.1', '10.43'],
    ],
  },
  'service-node-port-range': {
    values: ['30000-30999', '31000-31999', '32000-32699'],
    observe: async (api) =>
      Math.floor((await createService(api, { type: 'NodePort' })).ports[0].nodePort / 1000),
    expected: [31, 32],
  },
  'runtime-config': {
    values: ['batch/v1=true', 'batch/v1=false', 'batch/v1=true'],
    observe: codeOf('/apis/apiregistration.k8s.io/v1/apiservices/v1.batch'),
    expected: [404, 200],
  },
  'authorization-mode': {
    values: ['AlwaysAllow', 'RBAC', 'AlwaysAllow'],
    observe: codeOf('/apis/rbac.authorization.k8s.io/v1/clusterroles/cluster-admin'),
    expected: [200, 200],
  },
  'enable-priority-and-fairness': {
    values: ['false', 'true', 'false'],
    observe: codeOf('/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/catch-all'),
    expected: [200, 200],
  },
  'requestheader-client-ca-file': {
    values: ['client-cert-auth-ca.crt', 'apiserver.crt', 'apiserver.crt'],
    observe: async (api) =>
      (await readTrust('requestheader-client-ca-file')(api)).split('BEGIN CERT').length > 2,
    expected: [true, true],
  },
  'requestheader-allowed-names': mergedList('requestheader-allowed-names'),
  'requestheader-username-headers': mergedList('requestheader-username-headers'),
  'requestheader-group-headers': mergedList('requestheader-group-headers'),
  'requestheader-extra-headers-prefix': mergedList('requestheader-extra-headers-prefix'),
};

/** Returns the flags of a start. The files are in `directory`. */
export const flagsAt = (cases, step, directory) =>
  Object.fromEntries(
    Object.entries(cases)
      .filter(([, { values }]) => values)
      .map(([flag, { values }]) => [
        flag,
        flag.endsWith('-file') ? join(directory, values[step]) : values[step],
      ]),
  );

/** Waits for each result, because controllers write some of them after the server is ready. */
export async function expectResultsAt(cases, step, api) {
  if (step === 0) return until(async () => (await api.get(trust)).code === 200);
  for (const [flag, { observe, expected }] of Object.entries(cases)) {
    const deadlineMs = performance.now() + 15_000;
    let result;
    await until(async () => {
      result = await observe(api);
      const isExpected = JSON.stringify(result) === JSON.stringify(expected[step - 1]);
      return isExpected || performance.now() > deadlineMs;
    });
    expect({ flag, step, result }).toEqual({ flag, step, result: expected[step - 1] });
  }
}

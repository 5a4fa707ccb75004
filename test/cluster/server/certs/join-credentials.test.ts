import fs from 'node:fs';
import { createCa, createClientCertificate } from '../../../../apiserver/pki/certificates.ts';
import { formatKubeconfig } from '../../../../apiserver/pki/kubeconfig.ts';
import { caCommonName, saveReceivedCa, validity } from '../../../../apiserver/pki/pki.ts';
import { certificateExpirationMetric } from '../../../../cluster/server/certs/expiration-metric.ts';
import { createExpiryCheck, receiveCa } from '../../../../cluster/server/certs/join-credentials.ts';
import { dayMs } from '../../../../runtime/time/time-units.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { useFiles } from '../../../support/use-files.ts';

const startMs = Date.UTC(2026, 0, 1);
const ca = createCa(caCommonName, validity(startMs, 3650));

function kubeconfigFor(days) {
  const subject = { commonName: 'admin' };
  const client = createClientCertificate(ca, subject, validity(startMs, days));
  return formatKubeconfig({
    url: 'https://127.0.0.1:1',
    authority: ca.certificate,
    user: 'admin',
    client,
  });
}

it('the expiry check warns once a day from 30 days before, until the file is replaced', async () => {
  useFiles({ kubeconfig: kubeconfigFor(32) });
  const clock = new SteppedClock(startMs);
  const warnings = [];
  const check = createExpiryCheck('kubeconfig', clock, (_, { expiry }) =>
    warnings.push([(clock.now() - startMs) / dayMs, expiry]),
  );
  for (let quarters = 0; quarters < 6 * 4; quarters++) {
    if (quarters === 4 * 4) fs.writeFileSync('kubeconfig', kubeconfigFor(365));
    await check();
    clock.advance(dayMs / 4);
  }
  const expiry = '2026-02-02T00:00:00.000Z';
  expect(warnings).toEqual([
    [2, expiry],
    [3, expiry],
  ]);
});

it('the expiry of the --join kubeconfig is exported as a metric', async () => {
  useFiles({ kubeconfig: kubeconfigFor(365) });
  const certificate = await createExpiryCheck('kubeconfig', new SteppedClock(startMs), () => {})();
  const family = certificateExpirationMetric(
    {
      credentials: { clientAuthorities: [], proxyAuthorities: [] },
      join: { clientCertificate: () => certificate },
    },
    { authority: ca.certificate, serving: ca, admin: ca },
  );
  expect(family.lines).toContainEqual(
    expect.objectContaining({
      labels: { certificate: 'join' },
      value: (startMs + 365 * dayMs) / 1000,
    }),
  );
});

it('the expiry check ignores a kubeconfig that is missing or has a token', async () => {
  useFiles({ token: kubeconfigFor(1).replace(/client-certificate-data.*\n.*/, 'token: secret') });
  const warnings = [];
  for (const path of ['missing', 'token'])
    await createExpiryCheck(path, new SteppedClock(startMs), (text) => warnings.push(text))();
  expect(warnings).toEqual([]);
});

it('a received CA whose key does not match is not stored', async () => {
  useFiles({});
  const { key } = createCa(caCommonName, validity(startMs, 1));
  await expect(saveReceivedCa('pki', { ...ca, key })).rejects.toThrow('does not match');
  expect(fs.existsSync('pki')).toBe(false);
});

it.each([
  ["the cluster's", ca, []],
  ["the cluster's, extended", createCa(caCommonName, validity(startMs, 9999), ca.key), []],
  [
    'its own',
    createCa(caCommonName, validity(startMs, 1)),
    [["this member's CA is not the cluster's", expect.stringContaining("copy another member's")]],
  ],
])(
  'a joining member keeps a CA that is %s, and warns if --join distrusts it',
  async (_, kept, expected) => {
    useFiles({ kubeconfig: kubeconfigFor(1) });
    await saveReceivedCa('pki', kept);
    const warnings = [];
    const requestCa = () => Promise.resolve({ type: 'ca', ca });
    await receiveCa({ dataDir: '.' }, 'kubeconfig', requestCa, (text, { advice }) =>
      warnings.push([text, advice]),
    );
    expect(warnings).toEqual(expected);
    expect(fs.readFileSync('pki/ca.key', 'utf8')).toBe(kept.key);
  },
);

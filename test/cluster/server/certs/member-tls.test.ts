import fs from 'node:fs';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { issueMemberCertificate } from '../../../../apiserver/pki/member-certificate.ts';
import { FirstCa, MemberTls } from '../../../../cluster/server/certs/member-tls.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { idleHandlers } from '../../../../store/consensus/idle-handlers.ts';
import { openPeers } from '../../../../store/index.ts';
import { createClusterCa, issueNonMembers } from '../../../support/certificates/cluster-ca.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import { until } from '../../../support/until.ts';
import { useFiles } from '../../../support/use-files.ts';

const ca = createClusterCa();
const nonMembers = issueNonMembers(ca);
const member = await new MemberTls('unused').load(ca);
const reply = { type: 'members', clusterId: 1n, members: [] };
const asPem = ({ certificate, key }) => ({ cert: Buffer.from(certificate), key: Buffer.from(key) });

async function listen(tls, { schemes = ['https'], ...handlers } = {}) {
  const [port] = await freePorts(1);
  const listenUrls = schemes.map((scheme) => `${scheme}://127.0.0.1:${port}`);
  const loadTls = () => Promise.resolve(tls);
  const peers = await openPeers({ listenUrls, loadTls, clock: systemClock });
  onTestFinished(() => peers.stop());
  await peers.start(
    { clusterId: 1n, memberId: 1n },
    { ...idleHandlers, handleRequest: () => Promise.resolve(reply), ...handlers },
  );
  return { peers, url: listenUrls.at(-1), clearUrl: `http://127.0.0.1:${port}` };
}

/** Resolves to `answered`, or to the reason of the failure. */
async function ask(url, tls) {
  const peers = await openPeers({ listenUrls: [], tls, clock: systemClock });
  return peers.requestUrl(url, { type: 'members' }, 10_000).then(
    () => 'answered',
    ({ cause }) => cause.message,
  );
}

it('the peer port admits only a member of the same CA', async () => {
  const { url, clearUrl } = await listen(member);
  expect(await ask(url, member.tls)).toBe('answered');
  expect(await ask(clearUrl, undefined)).not.toBe('answered');
  expect(await ask(url, { ...member.tls, cert: undefined, key: undefined })).not.toBe('answered');
  const others = { ...nonMembers, foreign: await issueMemberCertificate(createClusterCa()) };
  for (const [name, pair] of Object.entries(others))
    expect([name, await ask(url, { ...member.tls, ...asPem(pair) })]).not.toEqual([
      name,
      'answered',
    ]);
});

it.each(['kubeletServing', 'usagesOnly'])(
  'a member does not talk to a server with the certificate %s',
  async (name) => {
    const { url } = await listen({
      listenTls: { ...asPem(nonMembers[name]), clientCertAuth: false },
    });
    expect(await ask(url, member.tls)).toBe(
      "its certificate is from the cluster's CA, but is not a member's",
    );
  },
);

it('only a member of another CA that counts on this URL is reported, as unverified', async () => {
  const callers = [];
  const other = await new MemberTls('unused').load(createClusterCa());
  const { url } = await listen(other, { foreignCaller: (caller) => callers.push(caller) });
  // A member that joins only probes the URL, and a health check has no certificate.
  expect(await ask(url, member.tls)).toContain('has probably lost its data');
  const { hostname: host, port } = new URL(url);
  const { serverName: servername, ca: trusted } = other.tls;
  const [alert] = await once(connect({ host, port, servername, ca: trusted }).resume(), 'error');
  expect(alert.code).toMatch(/CERTIFICATE_REQUIRED/);
  expect(await ask(url, other.tls)).toBe('answered');
  expect(callers).toEqual([]);

  (await listen(member)).peers.setPeers([{ id: 2n, urls: [url] }], []);
  await until(() => callers.length > 0);
  expect(callers[0]).toEqual({ urls: [], hasLeader: false, isUnverified: true });
});

it('the CA of a first start is stored only on request, and never replaces another', async () => {
  useFiles({});
  const firstCa = new FirstCa('.');
  const { certificate } = await firstCa.generate();
  expect(fs.existsSync('pki')).toBe(false);
  await firstCa.save();
  expect(await new FirstCa('.').generate()).toBeUndefined();
  expect(fs.readFileSync('pki/ca.crt', 'utf8')).toBe(certificate);
});

it('a member on https alone dials an http URL with TLS', async () => {
  const { peers } = await listen(member);
  const secure = await listen(member);
  expect(await peers.requestUrl(secure.clearUrl, { type: 'members' }, 10_000)).toEqual(reply);
  const clear = await listen({}, { schemes: ['http'] });
  await expect(peers.requestUrl(clear.url, { type: 'members' }, 10_000)).rejects.toMatchObject({
    cause: { message: expect.stringContaining('it does not use TLS') },
  });
});

it('a member that is joining writes no key, and any other uses the CA of its directory', async () => {
  useFiles({});
  await new MemberTls('.').load(ca);
  expect(fs.existsSync('pki')).toBe(false);
  const { tls } = await new MemberTls('.').load(undefined);
  expect(String(tls.ca)).toBe(fs.readFileSync('pki/ca.crt', 'utf8'));
});

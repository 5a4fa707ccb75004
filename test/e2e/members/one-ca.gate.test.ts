// The CA that joining members receive, with real servers.
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createClientCertificate } from '../../../apiserver/pki/certificates.ts';
import { formatKubeconfig } from '../../../apiserver/pki/kubeconfig.ts';
import { validity } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { runCommand } from '../../support/servers/server-process.ts';
import { until } from '../../support/until.ts';
import { JoinedCluster } from './joined-cluster.ts';

const timeoutMs = 180_000;
const namespace = '/api/v1/namespaces/default';
const pkiFile = (member, name) => join(member.dataDir, 'pki', name);
const readCa = (member) => ({
  certificate: fs.readFileSync(pkiFile(member, 'ca.crt'), 'utf8'),
  key: fs.readFileSync(pkiFile(member, 'ca.key'), 'utf8'),
});

let serial = 0;
function writeFile(cluster, text) {
  const path = join(cluster.root, `file-${serial++}`);
  fs.writeFileSync(path, text);
  return path;
}

/** Writes a kubeconfig that trusts the member, with an administrator's certificate from `ca`. */
function kubeconfigFor(cluster, member, ca, period = validity(systemTimeMs(), 365)) {
  const subject = { commonName: 'root', organizations: ['system:masters'] };
  const client = createClientCertificate(ca, subject, period);
  const url = `https://127.0.0.1:${member.apiPort}`;
  const authority = readCa(member).certificate;
  return writeFile(cluster, formatKubeconfig({ url, authority, user: 'root', client }));
}

describe('three members that have joined', () => {
  const cluster = new JoinedCluster();
  let members, balancer, firstKubeconfig;
  let pastOutput = '';

  const throughPort = (port) =>
    writeFile(cluster, firstKubeconfig.replace(/(server: .*):\d+/, `$1:${port}`));
  const statusFor = (member, ca, path = namespace) =>
    member.api('GET', path, undefined, kubeconfigFor(cluster, member, ca)).then(
      () => 200,
      ({ code }) => code,
    );

  beforeAll(async () => {
    const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy' };
    const rules = [{ level: 'RequestResponse' }];
    const policyFile = writeFile(cluster, JSON.stringify({ ...policy, rules }));
    const auditFlags = (name) => [
      `--audit-policy-file=${policyFile}`,
      `--audit-log-path=${join(cluster.root, `${name}.audit`)}`,
    ];
    members = [];
    for (const name of ['a', 'b', 'c'])
      members.push(await cluster.start(name, ...auditFlags(name)));
    firstKubeconfig = fs.readFileSync(members[0].kubeconfig, 'utf8');
    // The balancer has no health checks, so it also forwards to a member that is down.
    let connections = 0;
    balancer = createServer((client) => {
      const backend = connect(members[connections++ % members.length].apiPort, '127.0.0.1');
      client.on('error', () => backend.destroy()).pipe(backend);
      backend.on('error', () => client.destroy()).pipe(client);
    });
    await once(balancer.listen(0, '127.0.0.1'), 'listening');
  }, timeoutMs);

  afterAll(async () => {
    balancer.close();
    await cluster.close();
  });

  it(
    'accept the first kubeconfig, also through a load balancer, after each was replaced',
    async () => {
      const ca = readCa(members[0]);
      const balanced = throughPort(balancer.address().port);
      for (const member of members) {
        await member.loseDisk();
        pastOutput += member.output;
        await member.start(`--join=${balanced}`);
      }
      const answered = new Set();
      for (const member of members) {
        expect(readCa(member)).toEqual(ca);
        expect(fs.statSync(pkiFile(member, 'ca.key')).mode & 0o777).toBe(0o600);
        const direct = await member.api('GET', namespace, undefined, throughPort(member.apiPort));
        expect(direct.kind).toBe('Namespace');
        const { server } = await member.api('GET', '/store/v1/members', undefined, balanced);
        answered.add(server.memberId);
      }
      expect(answered.size).toBe(3);
    },
    timeoutMs,
  );

  it("have the CA's key in no snapshot, store, log or audit log", async () => {
    const [a] = members;
    const snapshot = join(cluster.root, 'snapshot.db');
    expect(await a.run('snapshot', 'save', snapshot)).toMatchObject({ code: 0 });
    const auditLogs = members.map(({ name }) => join(cluster.root, `${name}.audit`));
    const storeFiles = fs
      .readdirSync(join(a.dataDir, 'member'), { recursive: true })
      .map((name) => join(a.dataDir, 'member', name))
      .filter((path) => fs.statSync(path).isFile());
    const everything = Buffer.concat([
      ...[snapshot, ...auditLogs, ...storeFiles].map((path) => fs.readFileSync(path)),
      Buffer.from(pastOutput + members.map(({ output }) => output).join('')),
    ]);
    const { certificate, key } = readCa(a);
    // The second line of the PEM text lies within the private number.
    const [, , secretLine] = key.split('\n');
    const secret = Buffer.from(createPrivateKey(key).export({ format: 'jwk' }).d, 'base64url');
    for (const form of ['PRIVATE KEY', secretLine, btoa(key), secret])
      expect(everything.includes(form)).toBe(false);
    // The search does find what is public.
    expect(everything.includes(certificate)).toBe(true);
    expect(everything.includes('"requestURI":"/store/v1/ca"')).toBe(true);
  });

  it(
    'replace a stolen CA one by one, never send the new key for the old one, and end up not trusting it',
    async () => {
      const [a, b, c] = members;
      const stolen = readCa(a);
      await a.stop('SIGTERM');
      fs.rmSync(pkiFile(a, 'ca.key'));
      await a.start(`--join=${b.kubeconfig}`);
      const next = readCa(a);
      expect(next.key).not.toBe(stolen.key);
      // The old CA is still that of b and c.
      await until(async () => (await statusFor(a, stolen)) === 200);
      expect(await statusFor(a, stolen, '/store/v1/ca')).toBe(403);

      for (const member of [b, c]) {
        await member.stop('SIGTERM');
        for (const name of ['ca.crt', 'ca.key'])
          fs.copyFileSync(pkiFile(a, name), pkiFile(member, name));
        await member.start();
      }
      for (const member of members) {
        await until(async () => (await statusFor(member, stolen)) === 401);
        expect(await statusFor(member, next)).toBe(200);
      }
      const range = {
        key: btoa('/registry/.authorities/'),
        range_end: btoa('/registry/.authorities0'),
      };
      const { kvs } = await a.etcd('kv/range', range);
      expect(kvs.map(({ value }) => atob(value))).toEqual([next.certificate]);
    },
    timeoutMs,
  );
});

describe('a joining member', () => {
  const cluster = new JoinedCluster();
  let a;

  beforeAll(async () => {
    a = await cluster.start('a');
  }, timeoutMs);
  afterAll(() => cluster.close());

  /** Leaves a alone again after the test. */
  async function defineJoiner(name) {
    const member = await cluster.define(name);
    onTestFinished(async () => {
      await a.run('member', 'remove', name);
      await member.stop();
    });
    return member;
  }

  it(
    'that is refused leaves no key',
    async () => {
      const member = await cluster.define('twin');
      await expect(member.start('--name=a')).rejects.toThrow('cannot join');
      expect(fs.existsSync(pkiFile(member, 'ca.key'))).toBe(false);
    },
    timeoutMs,
  );

  it(
    'that failed while it stored the CA receives it at the next attempt',
    async () => {
      const member = await defineJoiner('interrupted');
      // This directory makes the first attempt fail after the learner is added.
      fs.mkdirSync(pkiFile(member, 'ca.crt'), { recursive: true });
      await expect(member.start()).rejects.toThrow('a directory');
      expect((await a.listMembers()).members).toHaveLength(2);
      fs.rmdirSync(pkiFile(member, 'ca.crt'));
      // A kill between the two writes leaves only the certificate.
      fs.cpSync(pkiFile(a, 'ca.crt'), pkiFile(member, 'ca.crt'));
      await member.start();
      expect(readCa(member)).toEqual(readCa(a));
    },
    timeoutMs,
  );

  it(
    'that does not verify the server creates a CA and warns, and keeps it when it joins again',
    async () => {
      const member = await defineJoiner('unverified');
      const text = fs.readFileSync(a.kubeconfig, 'utf8');
      const unverified = text.replace(
        /certificate-authority-data.*/,
        'insecure-skip-tls-verify: true',
      );
      await member.start(`--join=${writeFile(cluster, unverified)}`);
      expect(member.output).toMatch(/this member has a new CA.*does not verify/);
      const own = readCa(member);
      expect(own.key).not.toBe(readCa(a).key);

      await a.run('member', 'remove', member.name);
      await member.exits();
      fs.rmSync(join(member.dataDir, 'member'), { recursive: true });
      await member.start();
      expect(readCa(member)).toEqual(own);

      // The upgrade guide's way to one CA.
      await member.stop('SIGTERM');
      for (const name of ['ca.crt', 'ca.key'])
        fs.copyFileSync(pkiFile(a, name), pkiFile(member, name));
      await member.start();
      const ofA = writeFile(cluster, text.replace(`:${a.apiPort}`, `:${member.apiPort}`));
      expect((await member.api('GET', namespace, undefined, ofA)).kind).toBe('Namespace');
      const old = kubeconfigFor(cluster, a, own);
      await until(() =>
        a.api('GET', namespace, undefined, old).then(
          () => false,
          ({ code }) => code === 401,
        ),
      );
    },
    timeoutMs,
  );

  it(
    'warns of a client certificate that expires within 30 days',
    async () => {
      const member = await defineJoiner('expiring');
      await member.start(
        `--join=${kubeconfigFor(cluster, a, readCa(a), validity(systemTimeMs(), 29))}`,
      );
      expect(member.output.match(/the client certificate of --join must be renewed/g)).toHaveLength(
        1,
      );
    },
    timeoutMs,
  );

  it(
    'and the client commands name the expiry of a client certificate',
    async () => {
      const period = { notBeforeMs: Date.UTC(2020, 0, 1), notAfterMs: Date.UTC(2021, 0, 1) };
      const expired = kubeconfigFor(cluster, a, readCa(a), period);
      const message = 'Unauthorized; the client certificate expired at 2021-01-01T00:00:00.000Z';
      const member = await cluster.define('expired');
      await expect(member.start(`--join=${expired}`)).rejects.toThrow(message);
      const manifest = writeFile(
        cluster,
        '{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"x"}}',
      );
      for (const args of [
        ['get', 'pods'],
        ['apply', '-f', manifest],
        ['inspect', '/registry/'],
        ['member', 'list'],
        ['snapshot', 'save', join(cluster.root, 'snapshot.db')],
      ])
        expect((await runCommand([...args, `--kubeconfig=${expired}`])).stderr).toContain(message);

      const early = kubeconfigFor(cluster, a, readCa(a), validity(systemTimeMs() + dayMs, 1));
      await expect(a.api('GET', namespace, undefined, early)).rejects.toThrow('is not valid until');
    },
    timeoutMs,
  );
});

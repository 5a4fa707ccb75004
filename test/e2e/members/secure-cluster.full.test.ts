// Three machines behind HAProxy, with the commands of the manual.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createPeerCertificate } from '../../../apiserver/pki/certificates.ts';
import { issueMemberCertificate } from '../../../apiserver/pki/member-certificate.ts';
import { saveReceivedCa, validity } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { lastRelease } from '../../release/releases.ts';
import { createClusterCa, issueNonMembers } from '../../support/certificates/cluster-ca.ts';
import { itNeeding } from '../../support/needing.ts';
import { hasHistory } from '../../support/programs/earlier-build.ts';
import { until, untilEqual } from '../../support/until.ts';
import {
  buildRelease,
  electionTimeoutFlag,
  formCluster,
  isAdmitted,
  isBalancedTo,
  startBalancer,
} from './machine-cluster.ts';
import { balancerAddress, capture, createMachines, describeWithMachines } from './machines.ts';

const timeoutMs = 600_000;
const password = 'made-up-password';
const balancerUrl = `https://${balancerAddress}:6443`;
const read = (path) => fs.readFileSync(path, 'utf8');
const readCa = (machine) => ({
  certificate: read(machine.pathOf('pki/ca.crt')),
  key: read(machine.pathOf('pki/ca.key')),
});
const listMembers = async (machine) =>
  JSON.parse(await machine.frontdesk('member', 'list', '-o', 'json')).members;
const listPeerUrls = async (machine) =>
  (await listMembers(machine)).flatMap(({ peerUrls }) => peerUrls);
const killAll = (machines) => Promise.all(machines.map(({ server }) => server.stop('SIGKILL')));

function startWriter(hub, [a]) {
  const script = fileURLToPath(new URL('secret-writer.ts', import.meta.url));
  const job = hub.spawn(process.execPath, script, balancerUrl, a.pathOf('pki'), password);
  return {
    writesMore() {
      const { length } = job.output;
      return until(() => job.output.length > length + 60, 60_000);
    },
    async finish() {
      await job.stop();
      return job.output.replace(/^\.+/, '').trim();
    },
  };
}

const noneFailed = JSON.stringify({ failures: [], lost: 0 });

/** 0.11.0 is the last release whose members used clear text off loopback. */
const clearTextRelease = 'ae6c99b95';

/** Starts an earlier release with a kubeconfig for --join. Without peer flags, it uses clear text. */
async function formOldCluster(commit, hub, machines, peerFlagsOf) {
  const main = buildRelease(commit);
  const [a] = machines;
  const flagsOf = (machine, scheme) => [
    `--name=${machine.name}`,
    `--bind-address=${machine.address}`,
    `--listen-peer-urls=${scheme}://${machine.address}:2380`,
    '--shutdown-delay-duration=5s',
    electionTimeoutFlag,
    ...(peerFlagsOf?.(machine) ?? []),
    ...(machine === a ? [] : [`--join=${a.pathOf('kubeconfig')}`]),
  ];
  for (const machine of machines)
    await machine.serve(flagsOf(machine, peerFlagsOf ? 'https' : 'http'), main);
  const balancer = await startBalancer(hub, machines);
  const writer = startWriter(hub, machines);
  await writer.writesMore();
  const restart = async (machine, flags) => {
    await writer.writesMore();
    await machine.server.stop();
    await machine.serve(flags);
    await until(() => isBalancedTo(balancer, machine), 60_000);
  };
  return { flagsOf, writer, restart };
}

describeWithMachines('a cluster on three machines', () => {
  it(
    'forms with a token, hides Secrets, and admits only members',
    async () => {
      const { hub, machines } = await createMachines();
      const [a, b, c] = machines;
      for (const machine of machines)
        machine.env = {
          FRONTDESK_LISTEN_CLIENT_URLS: `https://${machine.address}:2379`,
          FRONTDESK_AUTO_TLS: 'true',
        };
      let flagsOf;
      const packets = await capture(hub, async () => {
        flagsOf = await formCluster(machines, `--tls-san=${balancerAddress}`);
        await startBalancer(hub, machines);
        const writer = startWriter(hub, machines);
        await writer.writesMore();
        expect(await writer.finish()).toBe(noneFailed);
      });
      expect(packets.includes('member.frontdesk.invalid')).toBe(true);
      for (const text of [password, btoa(password), '/registry/', 'PRIVATE KEY', 'fdjoin1'])
        expect([text, packets.includes(text)]).toEqual([text, false]);
      await untilEqual(
        async () => (await listMembers(c)).map(({ name, state }) => `${name} ${state}`),
        ['a healthy', 'b healthy', 'c healthy'],
      );
      fs.writeFileSync(
        join(hub.directory, 'admin'),
        read(a.pathOf('kubeconfig')).replace(a.address, balancerAddress),
      );
      expect(await hub.frontdesk('get', 'namespaces', '--kubeconfig=admin')).toContain('default');

      const { user, kubelet } = issueNonMembers(readCa(a));
      const member = await issueMemberCertificate(readCa(a));
      for (const port of [2379, 2380]) {
        const admitted = [];
        for (const pair of [undefined, {}, user, kubelet, member])
          admitted.push(await isAdmitted(hub, b.address, port, pair));
        expect(admitted).toEqual([false, false, false, false, true]);
      }

      // The first member's command has no --join, so after a lost disk it must not start a new cluster.
      await killAll([a]);
      fs.rmSync(a.pathOf(''), { recursive: true });
      await expect(a.serve(flagsOf(a))).rejects.toThrow(
        'another member expects a member of its cluster',
      );
      await a.server.exit;
      fs.writeFileSync(
        join(a.directory, 'token'),
        `\ufeff${await b.frontdesk('member', 'token')}\r\n`,
        'utf16le',
      );
      await a.serve([...flagsOf(a), '--join=token']);
      expect(readCa(a)).toEqual(readCa(b));
    },
    timeoutMs,
  );

  it(
    'starts with the same commands 400 days later, and with new addresses',
    async () => {
      const { machines } = await createMachines();
      const [a, b, c] = machines;
      const flagsOf = await formCluster(machines);
      await a.frontdesk('create', 'configmap', 'kept');
      const preload = execFileSync('faketime', ['-f', '+0', 'printenv', 'LD_PRELOAD'], {
        encoding: 'utf8',
      });
      const later = {
        LD_PRELOAD: preload.trim(),
        FAKETIME: '+400d',
        FAKETIME_DONT_FAKE_MONOTONIC: '1',
      };
      await killAll(machines);
      for (const machine of machines) machine.env = later;
      await Promise.all(machines.map((machine) => machine.serve(flagsOf(machine))));
      expect(await c.frontdesk('get', 'configmap', 'kept')).toContain('kept');

      // The token has expired, which matters only without the disk.
      await killAll([c]);
      fs.renameSync(c.pathOf(''), join(c.directory, 'disk'));
      await expect(c.serve(flagsOf(c))).rejects.toThrow('it expired at');
      await c.server.exit;
      fs.rmSync(c.pathOf(''), { recursive: true });
      fs.renameSync(join(c.directory, 'disk'), c.pathOf(''));

      await killAll([a, b]);
      for (const machine of machines) machine.setAddress(machine.address.replace('.0.', '.7.'));
      for (const machine of machines) machine.launch(flagsOf(machine));
      await a.logs('--initial-cluster=a=https://10.1.7.1:2380,');
      await killAll(machines);
      const urls = machines.map(({ address }) => `https://${address}:2380`);
      const hint = `--initial-cluster=a=${urls[0]},b=${urls[1]},c=${urls[2]}`;
      await Promise.all(machines.map((machine) => machine.serve([...flagsOf(machine), hint])));
      // The next start has no hint, so each member must have applied the others' new URLs.
      for (const machine of machines) await untilEqual(() => listPeerUrls(machine), urls);
      await killAll(machines);
      await Promise.all(machines.map((machine) => machine.serve(flagsOf(machine))));
      expect(await b.frontdesk('get', 'configmap', 'kept')).toContain('kept');
    },
    timeoutMs,
  );

  const itWithHistory = itNeeding("git's history", hasHistory(lastRelease));

  itWithHistory(
    'moves from clear text to TLS when all members are stopped, and then admits only members',
    async () => {
      const { hub, machines } = await createMachines();
      const [a, b] = machines;
      // b has a CA of its own, as a member that an older release added.
      await saveReceivedCa(b.pathOf('pki'), createClusterCa());
      const { flagsOf, writer } = await formOldCluster(clearTextRelease, hub, machines);
      expect((await capture(hub, () => writer.writesMore())).includes(btoa(password))).toBe(true);
      expect(await writer.finish()).toBe(noneFailed);
      await a.frontdesk('create', 'configmap', 'kept');

      await killAll(machines);
      await expect(a.serve(flagsOf(a, 'http'))).rejects.toThrow('Move a cluster to TLS');
      for (const name of ['pki/ca.crt', 'pki/ca.key'])
        fs.copyFileSync(a.pathOf(name), b.pathOf(name));
      await Promise.all(machines.map((machine) => machine.serve(flagsOf(machine, 'https'))));
      expect(await b.frontdesk('get', 'configmap', 'kept')).toContain('kept');
      const createSecret = () =>
        a.frontdesk('create', 'secret', 'generic', 'later', `--from-literal=key=${password}`);
      expect((await capture(hub, createSecret)).includes(btoa(password))).toBe(false);
      for (const { address } of machines) expect(await isAdmitted(hub, address, 2380)).toBe(false);
      await untilEqual(
        () => listPeerUrls(a),
        machines.map(({ address }) => `https://${address}:2380`),
      );
    },
    timeoutMs,
  );

  itWithHistory(
    'with supplied certificates upgrades with the same flags',
    async () => {
      const { hub, machines } = await createMachines();
      const ca = createClusterCa();
      for (const machine of machines) {
        const pair = createPeerCertificate(
          ca,
          { commonName: machine.name },
          machine.address,
          validity(systemTimeMs(), 365),
        );
        const files = {
          'peer.crt': pair.certificate,
          'peer.key': pair.key,
          'ca.crt': ca.certificate,
        };
        for (const [name, text] of Object.entries(files))
          fs.writeFileSync(join(machine.directory, name), text);
      }
      const peerFlags = [
        '--peer-cert-file=peer.crt',
        '--peer-key-file=peer.key',
        '--peer-trusted-ca-file=ca.crt',
      ];
      const { flagsOf, writer, restart } = await formOldCluster(
        lastRelease,
        hub,
        machines,
        () => peerFlags,
      );
      for (const machine of machines) await restart(machine, flagsOf(machine, 'https'));
      expect(await writer.finish()).toBe(noneFailed);

      const [, , c] = machines;
      await killAll([c]);
      c.setAddress('10.1.7.3');
      c.launch(flagsOf(c, 'https'));
      await c.logs('Check that the others can reach it at https://10.1.7.3:2380');
      expect(c.server.output).toMatch(
        /the peer certificate lacks an advertised address.*10\.1\.7\.3/,
      );
    },
    timeoutMs,
  );

  itWithHistory(
    "with the cluster's CA upgrades with the same flags",
    async () => {
      const { hub, machines } = await createMachines();
      const { flagsOf, writer, restart } = await formOldCluster(
        lastRelease,
        hub,
        machines,
        () => [],
      );
      for (const machine of machines) await restart(machine, flagsOf(machine, 'https'));
      expect(await writer.finish()).toBe(noneFailed);
    },
    timeoutMs,
  );

  it(
    'replaces its CA as the manual says, which revokes its tokens',
    async () => {
      const { machines } = await createMachines();
      const [a, b, c] = machines;
      const flagsOf = await formCluster(machines);
      await a.frontdesk('create', 'configmap', 'kept');
      const { key } = readCa(a);
      await killAll(machines);
      fs.rmSync(a.pathOf('pki/ca.key'));
      a.launch(flagsOf(a));
      await a.logs('cannot reach');
      expect(readCa(a).key).not.toBe(key);
      for (const machine of [b, c])
        for (const name of ['pki/ca.crt', 'pki/ca.key'])
          fs.copyFileSync(a.pathOf(name), machine.pathOf(name));
      await Promise.all([b, c].map((machine) => machine.serve(flagsOf(machine))));
      expect(await c.frontdesk('get', 'configmap', 'kept')).toContain('kept');

      await a.logs('frontdesk is ready');
      await killAll([c]);
      fs.rmSync(c.pathOf(''), { recursive: true });
      await expect(c.serve(flagsOf(c))).rejects.toThrow("does not have the token's CA");
    },
    timeoutMs,
  );
});

// The reasons for which a member refuses to start. Each names the cause and the next command.
import { resolve } from 'node:path';
import { shellQuote } from '../../../runtime/shell/shell-quote.ts';
import type { ForeignCaller } from '../../consensus/transport.ts';
import type { MemberInfo } from '../../member-api.ts';
import type { StartFlags, StoredMember } from './start-inputs.ts';

/**
 * The server's working directory may be the mistake. A relative path would not show that, and in
 * the operator's shell, a command with that path could move another directory.
 */
const pathOf = ({ dataDir = '.' }: StartFlags): string => shellQuote(resolve(dataDir));

const describeCaller = ({ urls }: ForeignCaller): string =>
  `${urls.length > 0 ? `the member at ${urls.join()}` : 'another member'} expects a member of its cluster at this peer URL`;

function toJoin(flags: StartFlags): string {
  const path = `${pathOf(flags)}/member`;
  return `run "mv ${path} ${path}.$(date +%s)" and start this server again with --join`;
}

/** A server that began on its own has its own CA and keys. Without them, it gets the cluster's CA. */
function toJoinAsNew(flags: StartFlags): string {
  const path = `${pathOf(flags)}/$name`;
  const command = `for name in member pki published; do [ ! -e ${path} ] || mv ${path} ${path}.$(date +%s); done`;
  return `run "${command}" and start this server again with --join`;
}

/** The data of a restore is probably wanted, so that advice comes first. */
function chooseCluster(
  flags: StartFlags,
  { startedEmpty }: StoredMember,
  otherRemedy: string,
): string {
  if (startedEmpty)
    return (
      `To join that cluster without this server's data, ${toJoinAsNew(flags)}. ` +
      `To keep this data instead, stop the members of that cluster, ${otherRemedy}`
    );
  return (
    'If this server was recovered or restored, stop the members of that cluster, move their member/ ' +
    'directories aside, and start this server before them. ' +
    `To join that cluster without this server's data instead, ${toJoin(flags)}`
  );
}

/** --cluster-address also makes the API reachable, which --listen-peer-urls alone would not. */
function toPeerFlag(peerUrls: readonly string[]): string {
  const urls = peerUrls.join();
  const [, ipv4, ipv6] = /^https:\/\/(?:([\d.]+)|\[([\da-f:]+)\]):2380$/i.exec(urls) ?? [];
  const address = ipv4 ?? ipv6;
  return address === undefined ? `--listen-peer-urls=${urls}` : `--cluster-address=${address}`;
}

export const refusals = {
  cannotJoin: (reason: string): string =>
    `cannot join through ${reason} (--join needs a new token from "frontdesk member token", ` +
    "or a current copy of an administrator's kubeconfig of a running member)",

  databaseWithoutWal: (flags: StartFlags): string =>
    'cannot join: the data directory has a database but no write-ahead log. ' +
    `To join without that data, ${toJoin(flags)}`,

  clusterOfItsOwn: (flags: StartFlags, disk: StoredMember, detail: string): string =>
    `this server's data directory is a cluster of its own, but --join names another server (${detail}). ` +
    chooseCluster(flags, disk, 'or omit --join if it has never had this server as a member'),

  superseded: (flags: StartFlags): string =>
    "the cluster that --join names was recovered from this member's, or has removed it, so this data is outdated. " +
    `To join that cluster, ${toJoin(flags)}`,

  expectedWithData: (flags: StartFlags, caller: ForeignCaller): string =>
    `this server has no data, but ${describeCaller(caller)}. ` +
    `If this server is that member, check --data-dir, which is ${pathOf(flags)}. ` +
    'If its data is lost, start it with --join and a new token from "frontdesk member token". ' +
    'To start a new cluster here, first run "frontdesk member remove" in that cluster, or stop its members',

  expectedByAnotherCluster: (
    flags: StartFlags,
    disk: StoredMember,
    caller: ForeignCaller,
  ): string =>
    `this server is a cluster of its own, but ${describeCaller(caller)}. ` +
    `If this server is that member, check --data-dir, which is ${pathOf(flags)}. ` +
    `The writes that this server has accepted are only in that directory: "frontdesk open ${pathOf(flags)}" serves them. ` +
    chooseCluster(flags, disk, 'or choose other --listen-peer-urls'),

  originalIsRunning: (flags: StartFlags, { self, runsAt }: StoredMember): string =>
    `the data directory belongs to member ${self?.name}, which is running at ${runsAt}: a member cannot start from a copy of another one. ` +
    `To add this server as a new member, ${toJoin(flags)} and a --name of its own`,

  belongsToAnother: (flags: StartFlags, { self }: StoredMember): string =>
    `the data directory belongs to member ${self?.name}, not to ${flags.name}: a member cannot start from a copy of another one. ` +
    `Check --data-dir. If this is ${self?.name}, start it with --name=${self?.name}. ` +
    `If it is a copy, ${toJoin(flags)}`,

  nameIsTaken: ({ name }: StartFlags, { self }: StoredMember): string =>
    `the data directory belongs to member ${self?.name}, and another member is named ${name}. ` +
    `Start this one with --name=${self?.name}`,

  peerFlagsAreMissing: ({ name, peerUrls }: MemberInfo): string =>
    'this cluster member cannot become ready without its peer flags. ' +
    `Start it with --name=${name} ${toPeerFlag(peerUrls)}`,
};

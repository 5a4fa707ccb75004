// Compares the members' --tls-san. A load balancer's name must be in every member's certificate,
// but a member's own names need not be in the others'.
import { hostname } from 'node:os';
import { servingSans } from '../../../apiserver/pki/serving-sans.ts';
import type { SettingDifference } from '../../../store/index.ts';
import type { Config } from '../../flags/config.ts';
import { hostAndPort, isSocketFile } from '../../flags/parser/url-parsers.ts';

export interface MemberSans {
  /** The values of --tls-san that are not recognizably this member's own. */
  readonly shared: readonly string[];
  /** The names in the serving certificate. */
  readonly served: readonly string[];
}

export function describeSans(config: Config): MemberSans {
  const { tlsSans, bindAddress, advertiseAddress = bindAddress, serviceIpRanges, store } = config;
  const urls = [...store.peers.advertiseUrls, ...store.clients.advertiseUrls];
  const urlHosts = urls.filter((url) => !isSocketFile(url)).map((url) => hostAndPort(url).host);
  // The interfaces' addresses do not count, because a virtual IP is on one member at a time.
  const usual = servingSans(bindAddress, serviceIpRanges, hostname(), () => []);
  const ownHosts = [...usual, advertiseAddress, ...urlHosts];
  const ownLabels = [store.name, hostname()].map(firstLabelOf);
  const isOwn = (san: string): boolean =>
    ownHosts.includes(san) ||
    ownLabels.some((label) => `-${firstLabelOf(san)}-`.includes(`-${label}-`));
  return {
    shared: tlsSans.filter((san) => !isOwn(san)),
    served: [...servingSans(bindAddress, serviceIpRanges), advertiseAddress, ...tlsSans],
  };
}

/** An IPv4 address has no labels, so it stays whole. */
const firstLabelOf = (host: string): string =>
  /^[\d.]+$/.test(host) ? host : host.toLowerCase().replace(/\..*/, '');

export function compareSans(
  ownName: string,
  ours: MemberSans,
  theirs: MemberSans,
): readonly SettingDifference[] {
  const listMissing = ({ shared }: MemberSans, { served }: MemberSans): string =>
    shared.filter((san) => !served.includes(san)).join();
  const onlyTheirs = listMissing(theirs, ours);
  const onlyOurs = listMissing(ours, theirs);
  const texts = [
    onlyTheirs && `its --tls-san has ${onlyTheirs}, and ${ownName}'s does not`,
    onlyOurs && `its --tls-san lacks ${onlyOurs}, which ${ownName}'s has`,
  ];
  return texts.filter((text) => text !== '').map((text) => ({ mustAgree: false, text }));
}

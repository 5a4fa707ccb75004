// The output of etcdctl 3.4's `lease` commands. Their JSON has the header's fields at its top level.
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { EtcdResponse } from '../../cluster/etcd-protocol.ts';
import { field, headerFields, PlainJson, type Output } from './output.ts';

export const formatLeaseId = (id: bigint): string => id.toString(16).padStart(16, '0');

export const grantOutput = ({ header, ID, TTL }: EtcdResponse<'grantLease'>): Output => ({
  simple: [`lease ${formatLeaseId(ID)} granted with TTL(${TTL}s)`],
  fields: [...headerFields(header), field('ID', ID), field('TTL', TTL)],
  json: { ...header, ID, TTL, Error: '' },
});

export const revokeOutput = (id: bigint, response: EtcdResponse<'revokeLease'>): Output => ({
  simple: [`lease ${formatLeaseId(id)} revoked`],
  fields: headerFields(response.header),
  json: response,
});

export const keepAliveOutput = ({ header, ID, TTL }: EtcdResponse<'keepLeaseAlive'>): Output => ({
  simple: [`lease ${formatLeaseId(ID)} keepalived with TTL(${TTL})`],
  fields: [...headerFields(header), field('ID', ID), field('TTL', TTL)],
  json: { ...header, ID, TTL },
});

export function timeToLiveOutput(
  { header, ID, TTL, grantedTTL, keys }: EtcdResponse<'leaseTimeToLive'>,
  withKeys: boolean,
): Output {
  const names = keys.map((key) => decodeUtf8(key));
  const attached = withKeys ? `, attached keys([${names.join(' ')}])` : '';
  const status =
    TTL === -1
      ? 'already expired'
      : `granted with TTL(${grantedTTL}s), remaining(${TTL}s)${attached}`;
  return {
    simple: [`lease ${formatLeaseId(ID)} ${status}`],
    fields: [
      ...headerFields(header),
      field('ID', ID),
      field('TTL', TTL),
      field('GrantedTTL', grantedTTL),
      ...names.map((name) => field('Key', JSON.stringify(name))),
    ],
    json: {
      ...header,
      id: ID,
      ttl: new PlainJson(TTL),
      'granted-ttl': new PlainJson(grantedTTL),
      keys: keys.length === 0 ? new PlainJson(null) : keys,
    },
  };
}

export const leasesOutput = ({ header, ids }: EtcdResponse<'leases'>): Output => ({
  simple: [`found ${ids.length} leases`, ...ids.map(formatLeaseId)],
  fields: [...headerFields(header), ...ids.map((id) => field('ID', id))],
  json: { ...header, leases: ids.length === 0 ? new PlainJson([]) : ids.map((id) => ({ id })) },
});

// The cluster's members with their names and URLs, stored as the JSON that etcd writes. The
// Raft core knows only IDs: its configuration changes arrive here as a membership, and other
// changes as commands. Each change returns the backend writes to commit with its log entry.
import { Buffer } from 'node:buffer';
import { StoreError } from '../errors.ts';
import type { Caller, MemberInfo } from '../member-api.ts';
import type { Backend, BackendWrite } from '../backend/backend.ts';
import {
  formatAnnouncement,
  historyIdKey,
  historyIdWrite,
  isCompleteHistoryId,
} from './history-id.ts';
import { stringifyHtmlSafe } from '../../runtime/text/sanitize.ts';

/** The cluster version reported to etcd's tools. */
export const clusterVersion = '3.6.0';

/** The Raft membership after a configuration change. */
export interface MemberIds {
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
}

/** Changes to a member that are not Raft configuration changes. */
export type MemberCommand =
  /**
   * Publishes a started member's name and client URLs. `peerUrls` is used only if the store has no
   * member list, as in a data directory that predates clustering.
   */
  | {
      readonly type: 'member-publish';
      readonly id: bigint;
      readonly name: string;
      readonly clientUrls: readonly string[];
      readonly peerUrls: readonly string[];
      /** Recorded unless the member has started before. */
      readonly firstStartId?: string;
      readonly dataDir?: string;
    }
  | {
      readonly type: 'member-update';
      readonly id: bigint;
      readonly peerUrls: readonly string[];
      /** If absent, permissions are not checked. */
      readonly caller?: Caller;
      /** Proposes the cluster's history ID instead, with an `id` of 0. */
      readonly historyId?: string;
    };

export class Members {
  readonly #byId = new Map<bigint, MemberInfo>();
  readonly #removed = new Set<bigint>();
  #clusterVersion: string | undefined;
  #historyId: string | undefined;
  /** Cached, because the transport compares it for every frame that it receives. */
  #announcement: string | undefined;

  constructor(backend: Pick<Backend, 'get' | 'scan'>) {
    for (const { key, value } of backend.scan('members')) {
      const member = decodeMember(decodeMemberKey(key), value);
      this.#byId.set(member.id, member);
    }
    for (const { key } of backend.scan('members_removed')) this.#removed.add(decodeMemberKey(key));
    const version = backend.get('cluster', versionKey);
    this.#clusterVersion = version && Buffer.from(version).toString('utf8');
    const historyId = backend.get('cluster', historyIdKey);
    this.#historyId = historyId && Buffer.from(historyId).toString('utf8');
  }

  /** Returns the members sorted by ID. */
  list(): readonly MemberInfo[] {
    return [...this.#byId.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get(id: bigint): MemberInfo | undefined {
    return this.#byId.get(id);
  }

  /** Returns the ID in hexadecimal if the member is unknown or has no name yet. */
  nameOf(id: bigint): string {
    const name = this.get(id)?.name ?? '';
    return name === '' ? id.toString(16) : name;
  }

  /** The IDs of removed members, which can never rejoin. */
  get removed(): readonly bigint[] {
    return [...this.#removed];
  }

  /** Undefined until the first member has started. */
  get clusterVersion(): string | undefined {
    return this.#clusterVersion;
  }

  /** True from a bootstrap or a restore until the history ID is complete or a member has started. */
  get isHistoryNew(): boolean {
    const id = this.#historyId;
    return id !== undefined && !isCompleteHistoryId(id) && !this.list().some(hasStarted);
  }

  /** Undefined if a version without history IDs started the cluster, until it is backfilled. */
  get historyId(): string | undefined {
    return isCompleteHistoryId(this.#historyId) || this.isHistoryNew ? this.#historyId : undefined;
  }

  /** The history ID and the members' first starts, which peers compare with their own. */
  get announcedHistory(): string | undefined {
    const { historyId } = this;
    if (historyId === undefined) return undefined;
    this.#announcement ??= formatAnnouncement(historyId, this.list());
    return this.#announcement;
  }

  /**
   * Applies the addition, promotion or removal of `id`, as determined from the new membership
   * `ids`. `context` is the encoded member if it is new.
   */
  applyConfChange(id: bigint, ids: MemberIds, context: Uint8Array): readonly BackendWrite[] {
    const isLearner = ids.learners.includes(id);
    if (!isLearner && !ids.voters.includes(id)) return this.#remove(id);
    const known = this.#byId.get(id) ?? decodeMember(id, context);
    if (this.#byId.has(id) && known.isLearner === isLearner) return [];
    return this.#put({ ...known, isLearner });
  }

  /** @throws StoreError 'member-not-found' or 'peer-urls-exist'. */
  run(command: MemberCommand): readonly BackendWrite[] {
    const { id, peerUrls } = command;
    const member = this.#byId.get(id);
    if (command.type === 'member-publish') {
      if (!member && this.#byId.size > 0) throw new StoreError('member-not-found');
      const { name, clientUrls, firstStartId, dataDir } = command;
      const known = member ?? { peerUrls, isLearner: false };
      const isFirst = firstStartId !== undefined && member !== undefined && !hasStarted(member);
      const published = {
        ...known,
        id,
        name,
        clientUrls,
        ...(isFirst && { firstStartId }),
        ...(dataDir !== undefined && { dataDir }),
      };
      const writes = this.#put(
        clientUrls.length > 0 ? published : { ...published, isStarted: true },
      );
      return [...writes, ...this.#setVersion()];
    }
    if (command.historyId !== undefined) return this.#setHistoryId(command.historyId);
    if (!member) throw new StoreError('member-not-found');
    this.checkPeerUrls(peerUrls, id);
    return this.#put({ ...member, peerUrls });
  }

  /** Throws 'peer-urls-exist' if a member other than `except` uses one of the URLs. */
  checkPeerUrls(urls: readonly string[], except?: bigint): void {
    for (const { id, peerUrls } of this.#byId.values())
      if (id !== except && peerUrls.some((url) => urls.includes(url)))
        throw new StoreError('peer-urls-exist');
  }

  #put(member: MemberInfo): readonly BackendWrite[] {
    this.#byId.set(member.id, member);
    this.#announcement = undefined;
    return [memberWrite(member)];
  }

  #remove(id: bigint): readonly BackendWrite[] {
    this.#byId.delete(id);
    this.#announcement = undefined;
    this.#removed.add(id);
    return memberRemovalWrites(id);
  }

  #setHistoryId(id: string): readonly BackendWrite[] {
    if (isCompleteHistoryId(this.#historyId)) return [];
    this.#historyId = id;
    this.#announcement = undefined;
    return [historyIdWrite(id)];
  }

  #setVersion(): readonly BackendWrite[] {
    if (this.#clusterVersion === clusterVersion) return [];
    this.#clusterVersion = clusterVersion;
    return [{ bucket: 'cluster', key: versionKey, value: Buffer.from(clusterVersion) }];
  }
}

const versionKey = Buffer.from('clusterVersion');

/**
 * Returns true if the member has ever started. Initial members have names from the beginning, so
 * etcd goes by client URLs. A member without client URLs, which etcd does not allow, sets
 * `isStarted` instead.
 */
export function hasStarted({ clientUrls, isStarted }: MemberInfo): boolean {
  return clientUrls.length > 0 || isStarted === true;
}

export function memberWrite(member: MemberInfo): BackendWrite {
  return { bucket: 'members', key: encodeMemberKey(member.id), value: encodeMember(member) };
}

export function memberRemovalWrites(id: bigint): readonly BackendWrite[] {
  const key = encodeMemberKey(id);
  return [
    { bucket: 'members', key },
    { bucket: 'members_removed', key, value: Buffer.from('removed') },
  ];
}

/**
 * Writes the fields in etcd's order and omits empty ones. JSON.stringify cannot write a 64-bit ID.
 */
export function encodeMember(member: MemberInfo): Uint8Array {
  const { id, peerUrls, isLearner, name, clientUrls, isStarted, firstStartId, dataDir } = member;
  const fields = [`"id":${id.toString()}`, `"peerURLs":${stringifyHtmlSafe(peerUrls)}`];
  if (isLearner) fields.push('"isLearner":true');
  if (name !== '') fields.push(`"name":${stringifyHtmlSafe(name)}`);
  if (clientUrls.length > 0) fields.push(`"clientURLs":${stringifyHtmlSafe(clientUrls)}`);
  if (isStarted) fields.push('"started":true');
  if (firstStartId !== undefined) fields.push(`"firstStartID":${stringifyHtmlSafe(firstStartId)}`);
  if (dataDir !== undefined) fields.push(`"dataDir":${stringifyHtmlSafe(dataDir)}`);
  return Buffer.from(`{${fields.join(',')}}`);
}

export function decodeMember(id: bigint, bytes: Uint8Array): MemberInfo {
  // Safe because frontdesk or etcd wrote this JSON, and missing fields get defaults.
  const stored = JSON.parse(Buffer.from(bytes).toString('utf8')) as {
    readonly peerURLs?: readonly string[] | null;
    readonly isLearner?: boolean;
    readonly name?: string;
    readonly clientURLs?: readonly string[] | null;
    readonly started?: boolean;
    readonly firstStartID?: string;
    readonly dataDir?: string;
  };
  return {
    id,
    name: stored.name ?? '',
    peerUrls: stored.peerURLs ?? [],
    clientUrls: stored.clientURLs ?? [],
    isLearner: stored.isLearner ?? false,
    ...(stored.started === true && { isStarted: true }),
    ...(stored.firstStartID !== undefined && { firstStartId: stored.firstStartID }),
    ...(stored.dataDir !== undefined && { dataDir: stored.dataDir }),
  };
}

const encodeMemberKey = (id: bigint): Uint8Array => Buffer.from(id.toString(16));

const decodeMemberKey = (key: Uint8Array): bigint =>
  BigInt(`0x${Buffer.from(key).toString('latin1')}`);

// What is written down of one request while it is worked on, and the line that comes of it (audit.k8s.io/v1 Event).
import type { Status } from '../../object/api-error.js';
import { stringifyJson } from '../../object/json.js';
import { isJsonObject, type Json } from '../../object/kube-object.js';
import { metadataText, textWithoutManagedFields } from '../../object/metadata-span.js';
import { unauthenticatedGroup, type UserInfo } from '../../object/user-info.js';
import type { AuditNotes, Call } from '../call.js';
import type { RequestInfo } from '../stages/request-info.js';
import type { Auditing, AuditStage } from './policy.js';
import { sourceIps } from './source-ips.js';

/**
 * More than a body or a stored object may have, and two of them fit what a busy log has left (audit-log.ts). The
 * annotation is the one of kube-apiserver's truncating backend.
 */
const bodyBytesMax = 3.5 * 1024 * 1024;
/** Of texts that anybody may make as long as he likes: the log would soon hold nothing else. */
const textLengthMax = 1024;
const truncated = 'audit.k8s.io/truncated';

export class AuditRecord implements AuditNotes {
  readonly auditing: Auditing;
  readonly #annotations: Record<string, string> = {};
  #requestObject: string | undefined;
  #responseObject: string | undefined;
  #status: Status | undefined;
  #answer: Uint8Array | undefined;
  #sentVersion: string | undefined;
  readonly #info: RequestInfo;

  /** `info`: what the request is about. */
  constructor(auditing: Auditing, info: RequestInfo) {
    this.auditing = auditing;
    this.#info = info;
  }

  /** The first word on something counts. */
  annotate(key: string, value: string): void {
    this.#annotations[key] ??= value;
  }

  /** As the server understands it: blanks, YAML and fields that there are not hide nothing from who reads the log. */
  sent(value: Json): void {
    const { level, omitsManagedFields } = this.auditing;
    this.#sentVersion ??= versionOf(value);
    if (level !== 'Request' && level !== 'RequestResponse') return;
    const text = stringifyJson(omitsManagedFields ? withoutManagedFields(value) : value);
    if (this.#fits(Buffer.byteLength(text))) this.#requestObject ??= text;
  }

  answered(object: Uint8Array): void {
    const { level, omitsManagedFields } = this.auditing;
    this.#answer = object;
    if (level !== 'RequestResponse' || !this.#fits(object.length)) return;
    this.#responseObject = omitsManagedFields
      ? textWithoutManagedFields(object)
      : Buffer.from(object).toString();
  }

  answeredStatus(status: Status): void {
    this.#status = status;
    if (this.auditing.level === 'RequestResponse') this.#responseObject = JSON.stringify(status);
  }

  #fits(bytes: number): boolean {
    if (bytes > bodyBytesMax) this.annotate(truncated, 'true');
    return bytes <= bodyBytesMax;
  }

  /** `room`: characters of objects that it may hold. */
  line(call: Call, stage: AuditStage, room = Infinity): string {
    const objects = stage === 'RequestReceived' ? '' : this.#objects();
    const isPadded = isLongForNothing(call);
    const isCut = objects.length > (isPadded ? textLengthMax : room);
    if (isCut) this.annotate(truncated, 'true');
    const event = JSON.stringify(this.#eventOf(call, stage), isPadded ? withoutPadding : undefined);
    return `${event.slice(0, -1)}${isCut ? '' : objects}}\n`;
  }

  #objects(): string {
    const [sent, answered] = [this.#requestObject, this.#responseObject];
    return [
      sent === undefined ? '' : `,"requestObject":${sent}`,
      answered === undefined ? '' : `,"responseObject":${answered}`,
    ].join('');
  }

  #eventOf(call: Call, stage: AuditStage): object {
    const sender = call.impersonator ?? call.user;
    const isAnswered = stage !== 'RequestReceived';
    // Inside an event a Status does not say what it is.
    const status = { ...this.#status, kind: undefined, apiVersion: undefined };
    return {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.auditing.level,
      auditID: call.auditId,
      stage,
      requestURI: call.request.url,
      verb: this.#info.verb,
      user: userOf(sender),
      ...(call.impersonator === undefined ? {} : { impersonatedUser: userOf(call.user) }),
      ...metadataOf(call.user),
      sourceIPs: sourceIps(call.request),
      userAgent: shortened(call.userAgent),
      ...objectRefOf(this.#info, call.isAllowed ? this.#written(this.#info) : {}),
      ...(isAnswered && { responseStatus: { metadata: {}, ...status, code: call.code } }),
      requestReceivedTimestamp: microTime(call.receivedAtMs),
      stageTimestamp: microTime(call.clock.now()),
      ...(isAnswered &&
        Object.keys(this.#annotations).length > 0 && { annotations: this.#annotations }),
    };
  }

  /** Whoever creates an object names it in the body alone; a refusal may say its name. */
  #written(info: RequestInfo): Written {
    const writes = info.verb === 'create' || info.verb === 'update';
    if (info.type === 'path' || info.subresource !== '' || !writes) return {};
    const resourceVersion = this.#sentVersion ?? '';
    if (this.#answer === undefined)
      return { name: this.#status?.details?.name ?? '', resourceVersion };
    const { name, uid } = JSON.parse(metadataText(this.#answer)) as Written; // as: what every object's metadata has
    return { name, uid, resourceVersion };
  }
}

interface Written {
  readonly name?: string | undefined;
  readonly uid?: string | undefined;
  /** The one that the client changed. */
  readonly resourceVersion?: string;
}

function versionOf(value: Json): string | undefined {
  const metadata = isJsonObject(value) ? value['metadata'] : undefined;
  const version = isJsonObject(metadata) ? metadata['resourceVersion'] : undefined;
  return typeof version === 'string' ? version : undefined;
}

/** What is sent may be a patch or options, too, without metadata. */
function withoutManagedFields(value: Json): Json {
  if (!isJsonObject(value) || !isJsonObject(value['metadata'])) return value;
  return { ...value, metadata: { ...value['metadata'], managedFields: undefined } };
}

/** What is asked for stands in several texts, and Node takes 60 KB of it. Until somebody may do it, it does not matter how it ends. */
const isLongForNothing = ({ request, isAllowed, user }: Call): boolean =>
  (request.url ?? '').length > textLengthMax &&
  (!isAllowed || user.groups.includes(unauthenticatedGroup));

const withoutPadding = (_: string, value: unknown): unknown =>
  typeof value === 'string' ? shortened(value) : value;

const shortened = (text: string): string =>
  text.length <= textLengthMax ? text : `${text.slice(0, textLengthMax)}...TRUNCATED`;

const userOf = ({ name, uid, groups, extra }: UserInfo): object => ({
  ...(name === '' ? {} : { username: name }),
  ...(uid === '' ? {} : { uid }),
  ...(groups.length === 0 ? {} : { groups }),
  ...(Object.keys(extra).length === 0 ? {} : { extra }),
});

/** What let the sender act as this user, where he may for single actions. */
const metadataOf = ({ impersonation }: UserInfo): object =>
  impersonation === undefined
    ? {}
    : { authenticationMetadata: { impersonationConstraint: impersonation.constraint } };

function objectRefOf(info: RequestInfo, written: Written): object {
  if (info.type === 'path') return {};
  const { plural, namespace, name, group, version, subresource } = info;
  const filled = Object.entries({
    resource: plural,
    namespace,
    name: name || (written.name ?? ''),
    uid: written.uid ?? '',
    resourceVersion: written.resourceVersion ?? '',
    apiGroup: group,
    subresource,
  });
  const objectRef = Object.fromEntries(filled.filter(([, value]) => value !== ''));
  return { objectRef: { ...objectRef, apiVersion: version } };
}

/** RFC 3339 with microseconds. */
const microTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000Z');

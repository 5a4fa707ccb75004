// Authenticates bootstrap tokens (KEP-130), which new nodes use to request a certificate. A token
// has the format `ID.SECRET` and is stored in the Secret kube-system/bootstrap-token-ID. It is
// valid until it expires or the Secret is deleted.
import type { Clock } from '../../../runtime/time/clock.ts';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import { parseTime } from '../../apimachinery/time.ts';
import { authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import type { FindObject } from './bound-object-lookup.ts';
import type { TokenAuthenticator } from './bearer-token.ts';
import { constantTimeEqual } from '../../../runtime/text/constant-time-equal.ts';

const tokenPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
export const bootstrapTokenType = 'bootstrap.kubernetes.io/token';
const bootstrappersGroup = 'system:bootstrappers';
const extraGroupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

export class BootstrapTokenAuthenticator implements TokenAuthenticator {
  readonly #clock: Pick<Clock, 'now'>;
  #find: FindObject = () => undefined;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Sets the Secret lookup. No token is accepted before this call. */
  open(find: FindObject): void {
    this.#find = find;
  }

  async authenticateToken(token: string): Promise<UserInfo | undefined> {
    const [, id = '', secret = ''] = tokenPattern.exec(token) ?? [];
    if (id === '') return undefined;
    const entry = await this.#find('secrets', `kube-system/bootstrap-token-${id}`);
    if (entry === undefined) return undefined;
    const object = entry.read();
    const data = bootstrapData(object);
    const isValid =
      object['type'] === bootstrapTokenType &&
      object.metadata.deletionTimestamp === undefined &&
      constantTimeEqual(data['token-secret'] ?? '', secret) &&
      data['token-id'] === id &&
      data['usage-bootstrap-authentication'] === 'true' &&
      bootstrapTokenExpiryMs(data) > this.#clock.now();
    const extraGroups = (data['auth-extra-groups'] ?? '')
      .split(',')
      .filter((group) => group !== '');
    // An invalid extra group invalidates the whole token, so that the misconfiguration is noticed.
    if (!isValid || !extraGroups.every((group) => extraGroupPattern.test(group))) return undefined;
    const groups = [...new Set([bootstrappersGroup, ...extraGroups])].sort();
    return {
      name: `system:bootstrap:${id}`,
      uid: '',
      groups: [...groups, authenticatedGroup],
      extra: {},
    };
  }
}

/** Returns the base64-decoded data of a Secret. */
export function bootstrapData(secret: KubeObject): Readonly<Record<string, string>> {
  const data = isJsonObject(secret['data']) ? secret['data'] : {};
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [
      name,
      typeof value === 'string' ? Buffer.from(value, 'base64').toString() : '',
    ]),
  );
}

/**
 * Returns the expiration in Unix milliseconds. An unparsable time counts as expired, and a token
 * without one never expires.
 */
export function bootstrapTokenExpiryMs({
  expiration = '',
}: Readonly<Record<string, string>>): number {
  return expiration === '' ? Infinity : (parseTime(expiration) ?? 0);
}

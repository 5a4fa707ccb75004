// Parses and validates the `issuer` of a JWT authenticator: its URLs, CA bundle and audiences.
import { X509Certificate } from 'node:crypto';
import { text, texts } from '../../../kinds/validation/field-accessors.js';
import { invalid, required, type FieldError } from '../../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { pemBlocks } from '../../../apimachinery/pem.js';
import { Repeats } from './duplicate-checker.js';

export interface IssuerRules {
  readonly url: string;
  /** If empty, the well-known path under `url` is used. */
  readonly discoveryUrl: string;
  /**
   * The PEM CA bundle that verifies the issuer's servers. If undefined, the system's root CAs are
   * used.
   */
  readonly authority: string | undefined;
  /** A token must have at least one of these audiences. */
  readonly audiences: readonly string[];
}

interface Ground {
  readonly issuer: JsonObject | undefined;
  /** The cluster's ServiceAccount issuers, which an external issuer must not overlap with. */
  readonly ownIssuers: readonly string[];
}

type Test = (value: string, ground: Ground) => boolean;
type Fault = readonly [isSo: Test, why: string | ((value: string, ground: Ground) => string)];

const isHttps = (url: string): boolean => /^https:/i.test(url);
const isUnreadable = (url: string): boolean => isHttps(url) && !URL.canParse(url);

/** Forbids a URL component. The check is skipped for a URL that does not parse. */
const part = (pattern: RegExp, what: string): Fault => [
  (url) => !isUnreadable(url) && pattern.test(url),
  `URL must not contain ${what}`,
];

const ofUrl: readonly Fault[] = [
  [(url) => !isHttps(url), 'URL scheme must be https'],
  [isUnreadable, (url) => `parse ${JSON.stringify(url)}: invalid URL`],
  part(/^[^/?#]*\/\/[^/?#]*@/, 'a username or password'),
  part(/^[^?#]*\?[^#]/, 'a query'),
  part(/#./, 'a fragment'),
];

const bare = (url: string): string => url.replace(/\/+$/, '');

const certificates = (pem: string): readonly string[] =>
  [...pemBlocks(pem)].filter(({ label }) => label === 'CERTIFICATE').map((block) => block.text);

const egressTypes = ['controlplane', 'cluster'];

/** The checks for each field, in reporting order. Empty values are not checked. */
const faults = {
  url: [
    [
      (url, { ownIssuers }) => ownIssuers.includes(url),
      (_url, { ownIssuers }) =>
        `URL must not overlap with disallowed issuers: [${[...ownIssuers].sort().join(' ')}]`,
    ],
    ...ofUrl,
  ],
  discoveryURL: [
    [
      (url, { issuer }) => bare(url) === bare(text(issuer, 'url')),
      'discoveryURL must be different from URL',
    ],
    ...ofUrl,
  ],
  certificateAuthority: [
    [
      (pem) => certificates(pem).length === 0,
      'data does not contain any valid RSA or ECDSA certificates',
    ],
    [(pem) => !certificates(pem).every(isCertificate), 'x509: malformed certificate'],
  ],
  egressSelectorType: [
    [
      (type) => egressTypes.includes(type),
      (type) => `oidc: egress lookup required with egress selector type ${JSON.stringify(type)}`,
    ],
    [
      (type) => !egressTypes.includes(type),
      'egress selector must be either controlplane or cluster',
    ],
  ],
} satisfies Readonly<Record<string, readonly Fault[]>>;

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

/** Parses the issuer and appends validation errors to `errors`. */
export function issuerRules(ground: Ground, field: string, errors: FieldError[]): IssuerRules {
  const { issuer } = ground;
  const read = (name: keyof typeof faults): string => {
    const value = text(issuer, name);
    if (value === '') return value;
    const shown = name === 'certificateAuthority' ? '<omitted>' : value;
    for (const [isSo, why] of faults[name])
      if (isSo(value, ground))
        errors.push(
          invalid(`${field}.${name}`, shown, typeof why === 'string' ? why : why(value, ground)),
        );
    return value;
  };
  if (text(issuer, 'url') === '') errors.push(required(`${field}.url`));
  const found = {
    ...{ url: read('url'), discoveryUrl: read('discoveryURL') },
    audiences: audiencesOf(issuer, field, errors),
    authority: read('certificateAuthority') || undefined,
  };
  read('egressSelectorType');
  return found;
}

function audiencesOf(
  issuer: JsonObject | undefined,
  field: string,
  errors: FieldError[],
): readonly string[] {
  const audiences = texts(issuer, 'audiences');
  const place = `${field}.audiences`;
  if (audiences.length === 0) {
    errors.push(required(place, `at least one ${place} is required`));
    return audiences;
  }
  const repeats = new Repeats(errors);
  for (const [index, audience] of audiences.entries()) {
    if (audience === '') errors.push(required(`${place}[${index}]`));
    repeats.isNew(audience, `${place}[${index}]`);
  }
  const policy = text(issuer, 'audienceMatchPolicy');
  const [allowed, why] =
    audiences.length === 1
      ? [['', 'MatchAny'], 'must be empty or MatchAny for single audience']
      : [['MatchAny'], 'must be MatchAny for multiple audiences'];
  if (!allowed.includes(policy))
    errors.push(invalid(`${field}.audienceMatchPolicy`, policy, `audienceMatchPolicy ${why}`));
  return audiences;
}

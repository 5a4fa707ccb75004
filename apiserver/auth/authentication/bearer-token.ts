// Bearer token interfaces, and the static tokens of --token-auth-file. As in kube-apiserver, the
// file has CSV lines of the form `token,user,uid,"group1,group2"`. Tokens are looked up by digest,
// so that timing does not reveal them.
import { hash } from 'node:crypto';
import type { ClientId } from './client-address.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { withAuthenticatedGroup } from './implied-groups.ts';

export interface TokenAuthenticator {
  /** Returns undefined if the token is unknown. */
  authenticateToken(token: string): UserInfo | undefined | Promise<UserInfo | undefined>;
}

/** Notices about a token that is valid but should be replaced. */
export interface TokenNotes {
  /** Audit annotations. */
  readonly annotations: Readonly<Record<string, string>>;
  /** Warnings for the client. */
  readonly warnings: readonly string[];
}

export type TokenAuthResult =
  | {
      readonly type: 'user';
      readonly user: UserInfo;
      readonly audiences: readonly string[];
      readonly notes?: TokenNotes | undefined;
    }
  /** `message` uses kube-apiserver's wording. */
  | { readonly type: 'refused'; readonly message: string };

/** Authenticates tokens whose audiences are stated by the token itself or by its issuer. */
export interface AudienceAwareAuthenticator {
  /**
   * Returns undefined if this authenticator does not recognize the token.
   * @param audiences The token must be valid for at least one of these.
   * @param sender The client that presented the token.
   */
  authenticate(
    token: string,
    audiences: readonly string[],
    sender?: ClientId,
  ): Promise<TokenAuthResult | undefined>;
}

export class StaticTokenAuthenticator implements TokenAuthenticator {
  readonly #users: ReadonlyMap<string, UserInfo>;

  constructor(users: ReadonlyMap<string, UserInfo>) {
    this.#users = new Map([...users].map(([token, user]) => [digest(token), user]));
  }

  get users(): readonly UserInfo[] {
    return [...this.#users.values()];
  }

  authenticateToken(token: string): UserInfo | undefined {
    return this.#users.get(digest(token));
  }
}

const digest = (token: string): string => hash('sha256', token, 'base64');

/** @throws Error with the line number if a line is invalid. */
export function parseTokenFile(text: string): Map<string, UserInfo> {
  const users = new Map<string, UserInfo>();
  for (const [index, line] of text.split(/\r*\n|\r/).entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const fields = csvFields(line);
    const error = findLineError(line, fields);
    if (error !== undefined) throw new Error(`line ${index + 1}: ${error}`);
    const [token = '', name = '', uid = '', groups = ''] = fields ?? [];
    if (token === '') continue;
    const groupNames = groups
      .split(',')
      .map((group) => group.trim())
      .filter((group) => group !== '');
    users.set(token, { name, uid, groups: withAuthenticatedGroup(name, groupNames), extra: {} });
  }
  return users;
}

/** The messages do not quote the line, because it has a token. */
function findLineError(line: string, fields: readonly string[] | undefined): string | undefined {
  if (line.includes('\0'))
    return "it is UTF-16, as Windows PowerShell's >> writes it; save the whole file as UTF-8";
  if (line.includes('\ufffd')) return 'invalid UTF-8; save the file as UTF-8';
  if (fields === undefined) return 'a quote is not closed, or text follows the closing quote';
  const [token, name, uid] = fields;
  if (uid === undefined)
    return 'expected at least 3 columns (token, user name, user uid), separated by commas';
  if (isHeaderRow(fields))
    return 'it is a header row, whose first word would be a valid token; delete it, or start it with #';
  // A spreadsheet exports a title as "Title,,,", which would otherwise be a valid token.
  return token !== '' && name === '' ? 'the user name is empty' : undefined;
}

const tokenHeading = /^(?:(?:bearer|static|api|auth|access)?token|secret|password|key)s?$/;
const userHeading = /^(?:user|username|name|login|account)s?$/;

/** A test may well use the token `token`, so the other columns must look like headings too. */
function isHeaderRow(fields: readonly string[]): boolean {
  const [token = '', name = '', uid = '', groups = ''] = fields.map((field) =>
    field.toLowerCase().replaceAll(/[\s_<>-]/g, ''),
  );
  if (/\d/.test(uid)) return false;
  if (userHeading.test(token) && tokenHeading.test(name)) return true;
  return tokenHeading.test(token) && (userHeading.test(name) || groups === 'groups');
}

/**
 * Splits one line into RFC 4180 fields, or returns undefined if its quotes are wrong. A doubled quote
 * inside quotes is a literal quote.
 */
function csvFields(line: string): string[] | undefined {
  const fields: string[] = [];
  const field = /\s*(?:"((?:[^"]|"")*)"\s*|(?![\s"])([^,]*))(,|$)/y;
  for (;;) {
    const match = field.exec(line);
    if (match === null) return undefined;
    const [, quoted, plain = '', separator] = match;
    fields.push(quoted === undefined ? plain.trim() : quoted.replaceAll('""', '"'));
    if (separator !== ',') return fields;
  }
}

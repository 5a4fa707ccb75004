// The settings that a member publishes to its peers, and their comparison. flags/flag-classes.ts
// says which flags must agree and which should.
import { compareKeys, type KeySummary } from '../../../apiserver/encryption/key-summary.ts';
import type { PublishedSettings, SettingDifference, SharedSettings } from '../../../store/index.ts';
import type { Config } from '../../flags/config.ts';
import { flagClasses } from '../../flags/flag-classes.ts';
import { compareSans, describeSans, type MemberSans } from './shared-sans.ts';

interface EncryptionKeys {
  readonly summarize: () => KeySummary;
}

const encryptionFlag = 'encryption-provider-config';
const sansFlag = 'tls-san';
/** This is each member's own, and is not compared. */
export const keyReportSetting = 'key-report';
const mustAgree: readonly string[] = flagClasses.mustAgree;

export class MemberSharedSettings implements SharedSettings {
  readonly #config: Config;
  readonly #encryption: EncryptionKeys | undefined;
  /** Undefined if the operator supplies the serving certificate. */
  readonly #sans: MemberSans | undefined;
  #layout: Config['storageLayout'] | undefined;
  #readKeyReport: (() => object) | undefined;

  constructor(config: Config, encryption: EncryptionKeys | undefined) {
    this.#config = config;
    this.#encryption = encryption;
    this.#sans = config.servingFiles ? undefined : describeSans(config);
    // With the default, a joining member takes whichever layout the cluster has.
    if (config.storageLayout !== 'frontdesk') this.#layout = config.storageLayout;
  }

  read(): PublishedSettings {
    return {
      ...this.#config.sharedFlags,
      'etcd-prefix': this.#config.keyRoot,
      ...(this.#layout && { 'storage-layout': this.#layout }),
      ...(this.#sans && { [sansFlag]: JSON.stringify(this.#sans) }),
      [encryptionFlag]: JSON.stringify(this.#encryption?.summarize() ?? []),
      ...(this.#readKeyReport && { [keyReportSetting]: JSON.stringify(this.#readKeyReport()) }),
    };
  }

  /** A setting that only one side publishes, as during an upgrade, is not compared. */
  compare(theirs: PublishedSettings): readonly SettingDifference[] {
    const { name } = this.#config.store;
    return Object.entries(this.read()).flatMap(([flag, ourValue]) => {
      const theirValue = theirs[flag];
      if (theirValue === undefined || theirValue === ourValue) return [];
      if (flag === keyReportSetting) return [];
      if (flag === encryptionFlag) return compareEncryption(name, ourValue, theirValue);
      // Safe because `read` has written it.
      if (flag === sansFlag && this.#sans)
        return compareSans(name, this.#sans, JSON.parse(theirValue) as MemberSans);
      const text = `its --${flag} is ${theirValue}, and ${name}'s is ${ourValue}`;
      return [{ mustAgree: mustAgree.includes(flag), text }];
    });
  }

  reportKeysWith(readReport: () => object): void {
    this.#readKeyReport = readReport;
  }

  /** Records the layout that the store has, before the server writes to it. */
  adoptLayout(layout: Config['storageLayout']): void {
    this.#layout = layout;
  }
}

export function keysOfPeer(settings: PublishedSettings): KeySummary | undefined {
  const text = settings[encryptionFlag];
  // Safe because `read` has written it.
  return text === undefined ? undefined : (JSON.parse(text) as KeySummary);
}

function compareEncryption(
  ownName: string,
  ours: string,
  theirs: string,
): readonly SettingDifference[] {
  // Safe because `read` has written both.
  const difference = compareKeys(
    ownName,
    JSON.parse(ours) as KeySummary,
    JSON.parse(theirs) as KeySummary,
  );
  if (!difference) return [];
  return [{ mustAgree: difference.isConflict, text: `${difference.text} (--${encryptionFlag})` }];
}

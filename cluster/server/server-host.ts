// The parts that a server takes from its environment: its listener, credentials, disk and
// peer transport. Node.js is the default host, and the playground supplies one for a browser.
import { join } from 'node:path';
import { Listener } from '../../apiserver/http/transport/listener.ts';
import { servingSans } from '../../apiserver/pki/serving-sans.ts';
import { syncDataSubdirectory, type MemberStorage } from '../../store/index.ts';
import type { Config } from '../flags/config.ts';
import { openServiceAccountTokens } from './auth/service-account-keys.ts';
import { openCaBundle } from './certs/ca-bundle.ts';
import { readCredentials, servingFilesOf } from './certs/credential-files.ts';
import { checkOwnKubeconfig } from './certs/kubeconfig-owner.ts';
import { RenewablePki, startCertificateRotation, type RotationDeps } from './certs/rotation.ts';
import { openTransport } from './storage-backend/peer-transport.ts';
import { ignoreInGit, writtenNames } from '../../runtime/files/git-ignore.ts';

export type ApiListener = Pick<
  Listener,
  'port' | 'reloadTls' | 'reloadNamedCertificate' | 'disconnectRequests' | 'drain' | 'close'
>;

export interface ServerHost {
  /** Starts to pass requests to the handler. */
  readonly listen: (...args: Parameters<typeof Listener.listen>) => Promise<ApiListener>;
  readonly openTransport: typeof openTransport;
  /** Holds the member's WAL and backend in place of the data directory. */
  readonly storage?: MemberStorage;
  readonly checkKubeconfigReplaceable: typeof checkOwnKubeconfig;
  readonly readCredentials: typeof readCredentials;
  readonly openPki: (config: Config) => Promise<RotationDeps['pki']>;
  readonly openCaBundle: typeof openCaBundle;
  readonly openServiceAccountTokens: typeof openServiceAccountTokens;
  readonly startCertificateRotation: typeof startCertificateRotation;
}

export const nodeHost: ServerHost = {
  listen: (...args) => Listener.listen(...args),
  openTransport,
  checkKubeconfigReplaceable: checkOwnKubeconfig,
  readCredentials,
  openPki: async (config) => {
    const writtenDir = config.inMemory ? undefined : config.dataDir;
    if (writtenDir !== undefined) syncDataSubdirectory(writtenDir, 'pki');
    const pki = await RenewablePki.open({
      directory: config.dataDir && join(config.dataDir, 'pki'),
      persists: !config.inMemory,
      hosts: [
        ...new Set([
          ...servingSans(config.bindAddress, config.serviceIpRanges),
          ...(config.advertiseAddress === undefined ? [] : [config.advertiseAddress]),
          ...config.tlsSans,
        ]),
      ],
      hasOtherServingCertificate: servingFilesOf(config) !== undefined,
    });
    if (writtenDir !== undefined) ignoreInGit(writtenDir, writtenNames.pki);
    return pki;
  },
  openCaBundle,
  openServiceAccountTokens,
  startCertificateRotation,
};

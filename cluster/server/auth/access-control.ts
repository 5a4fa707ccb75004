// Sets up authentication, authorization and auditing. They are needed to build the API, but some
// read its objects, so they are connected to it in later steps.
import { Authenticator } from '../../../apiserver/auth/authentication/authenticator.ts';
import { BootstrapTokenAuthenticator } from '../../../apiserver/auth/authentication/bootstrap-token.ts';
import { FrontProxy } from '../../../apiserver/auth/authentication/request-header.ts';
import { ServiceAccountTokens } from '../../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import type { Config } from '../../flags/config.ts';
import type { Pki } from '../../../apiserver/pki/pki.ts';
import { assertDistinctProxyCas } from '../certs/credential-files.ts';
import type { AccessControl } from '../create-api.ts';
import type { ServerContext } from '../server-context.ts';
import { openAuditLog } from '../serving/audit-file.ts';
import { createAuthenticators } from './authenticators.ts';
import { openAuthorizers, type OpenedAuthorizers } from './authorizers.ts';

interface OpenedAccessControl {
  readonly access: AccessControl;
  /** It accepts no token until its `open` method is given a way to read Secrets. */
  readonly bootstrapTokens: BootstrapTokenAuthenticator;
  /** Starts the informers of RBAC and the Node authorizer. Decisions wait until they have synced. */
  readonly startAuthorizers: OpenedAuthorizers['follow'];
}

/** @throws UsageError if a configuration file is unreadable or invalid. */
export async function openAccessControl(
  config: Config,
  context: ServerContext,
  pki: Pki,
): Promise<OpenedAccessControl> {
  const { credentials, clock, log, lifetime } = context;
  const accountTokens = new ServiceAccountTokens(config.accountTokens, clock);
  const bootstrapTokens = new BootstrapTokenAuthenticator(clock);
  const tokens = [...credentials.tokens, ...(config.bootstrapTokens ? [bootstrapTokens] : [])];
  const authenticators = await createAuthenticators(config, context);
  const frontProxy = createFrontProxy(config, context, pki);
  const authenticator = new Authenticator(
    tokens,
    accountTokens,
    frontProxy,
    authenticators.tokenAuthenticators,
  );
  // The authenticator must distinguish users from front proxies as soon as the port is open.
  if (frontProxy)
    authenticator.trust(
      [pki.authority, ...credentials.clientAuthorities],
      credentials.proxyAuthorities,
    );
  const authorizers = await openAuthorizers(config.authorization, {
    release: config.release,
    clock,
    log,
    signal: lifetime.signal,
    certificateSources: context.certificateSources,
  });
  const access = {
    authenticator,
    authenticators,
    accountTokens,
    authorizer: authorizers.authorizer,
    rbac: authorizers.rbac,
    authorizationMetrics: authorizers.metrics,
    auditLog: await openAuditLog(config, context),
  };
  return { access, bootstrapTokens, startAuthorizers: authorizers.follow };
}

function createFrontProxy(
  { frontProxy }: Config,
  { credentials: { proxyAuthorities, clientAuthorities }, log }: ServerContext,
  { authority }: Pki,
): FrontProxy | undefined {
  if (proxyAuthorities.length === 0) return undefined;
  if (frontProxy.allowedNames.length === 0)
    assertDistinctProxyCas(proxyAuthorities, [authority, ...clientAuthorities]);
  if (frontProxy.userHeaders.length === 0)
    log('front proxy has no username header', { missingFlag: '--requestheader-username-headers' });
  return new FrontProxy(frontProxy);
}

import type { Log } from '../../cluster/server/logger.ts';
import { chooseProxy } from '../../runtime/net/proxy.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';

/** Most servers never connect to the outside, so an unusable HTTPS_PROXY must not stop the start. */
export function warnIfProxyIsUnusable(log: Log, env = process.env): void {
  try {
    chooseProxy(new URL('https://any-host.invalid'), env);
  } catch (error) {
    log('the proxy cannot be used', {
      reason: errorMessage(error),
      effect:
        'OIDC issuers, webhooks with a URL and the trace collector are unreachable unless NO_PROXY has them',
    });
  }
}

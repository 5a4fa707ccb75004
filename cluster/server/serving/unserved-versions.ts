// Answers requests for an alpha or beta version that --runtime-config enables by name, but that
// frontdesk does not serve. With a 404, a test that expects an object to be gone would pass.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { Handler } from '../../../apiserver/http/request-context.ts';
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import { listEnabledUnstableVersions } from '../../flags/runtime-config.ts';

export function rejectUnservedVersions(
  runtimeConfig: readonly string[],
  served: Pick<ResourceRegistry['served'], 'version'>,
  handler: Handler,
): Handler {
  const enabled = listEnabledUnstableVersions(runtimeConfig);
  if (enabled.length === 0) return handler;
  return (context) => {
    const [, root, group = '', version = ''] = context.info.path.split('/');
    const apiVersion = `${group}/${version}`;
    const isEnabled = root === 'apis' && enabled.includes(apiVersion);
    if (!isEnabled || served.version(group, version).length > 0) return handler(context);
    const message = `frontdesk does not serve ${apiVersion}, which --runtime-config enables`;
    return Promise.reject(new ApiError(501, 'InternalError', message));
  };
}

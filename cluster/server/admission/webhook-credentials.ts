// Watches the kubeconfigs that the admission configuration file references: the ImagePolicyWebhook
// endpoint, and the credentials to present to admission webhooks.
import { isAbsolute } from 'node:path';
import { checkConfigurationKind } from '../../../apiserver/admission/plugins/optional/configuration.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  invalid,
  formatFieldErrors,
} from '../../../apiserver/apimachinery/validation/field-error.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  loadAdmissionKubeconfig,
  type WebhookCredentials,
} from '../../../apiserver/webhook-client/kubeconfig-endpoint.ts';
import type { WebhookEndpoint } from '../../../apiserver/webhook-client/webhook-client.ts';
import { certificatesOf, watchWebhookEndpoint } from '../certs/webhook-endpoint.ts';
import { loadAndWatch, type ReloadDeps } from '../file-watcher.ts';
import { invalidPluginConfiguration } from './config-file.ts';

export interface AdmissionWebhookConfig {
  /** Returns the endpoint that ImagePolicyWebhook calls. */
  readonly imagePolicy?: (() => WebhookEndpoint) | undefined;
  /** Returns the credentials for the admission webhook at `host:port`. */
  readonly credentialsFor?: ((target: string) => WebhookCredentials | undefined) | undefined;
}

const flag = 'admission-control-config-file';
const mutatingPlugin = 'MutatingAdmissionWebhook';
const validatingPlugin = 'ValidatingAdmissionWebhook';
const version = 'apiserver.config.k8s.io/v1';

/** @throws UsageError if a configuration or kubeconfig is invalid. */
export async function readAdmissionWebhookConfig(
  configurations: ReadonlyMap<string, JsonObject>,
  deps: ReloadDeps,
): Promise<AdmissionWebhookConfig> {
  const readPlugin = async <T>(
    plugin: string,
    open: (configuration: JsonObject) => Promise<T>,
  ): Promise<T | undefined> => {
    const configuration = configurations.get(plugin);
    try {
      return configuration && (await open(configuration));
    } catch (error) {
      throw invalidPluginConfiguration(plugin, error);
    }
  };
  const loadCredentials = (configuration: JsonObject) => {
    checkConfigurationKind(configuration, [version], 'WebhookAdmissionConfiguration');
    // Both webhook plugins share one set of credentials, so their configurations must be equal.
    const mutatingConfiguration = configurations.get(mutatingPlugin) ?? configuration;
    if (!equalJson(configuration, mutatingConfiguration))
      throw new Error(`it must be configured as ${mutatingPlugin} is`);
    const path = getString(configuration, 'kubeConfigFile');
    // A misspelled field name also ends up here, as an empty path.
    if (!isAbsolute(path))
      throw new Error(
        formatFieldErrors([invalid('kubeConfigFile', path, 'must be an absolute file path')]),
      );
    return watchCredentials(path, deps);
  };
  return {
    imagePolicy: await readPlugin('ImagePolicyWebhook', (configuration) => {
      const path = getString(configuration, 'imagePolicy', 'kubeConfigFile');
      return watchWebhookEndpoint({ flag, path, name: 'image-policy-webhook' }, deps);
    }),
    credentialsFor:
      (await readPlugin(validatingPlugin, loadCredentials)) ??
      (await readPlugin(mutatingPlugin, loadCredentials)),
  };
}

async function watchCredentials(
  path: string,
  deps: ReloadDeps,
): Promise<AdmissionWebhookConfig['credentialsFor']> {
  const latest = await loadAndWatch(
    { flag, load: (read) => loadAdmissionKubeconfig(path, read) },
    deps,
  );
  deps.certificateSources?.push(() =>
    Object.fromEntries(
      [...latest().users].map(([name, user]) => [
        `admission-webhook/${name}`,
        certificatesOf(user),
      ]),
    ),
  );
  return (target) => latest().credentialsFor(target);
}

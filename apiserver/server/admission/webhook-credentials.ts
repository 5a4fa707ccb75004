// Reads the kubeconfigs that the admission configuration file references: the ImagePolicyWebhook
// endpoint, and the credentials to present to admission webhooks.
import { isAbsolute } from 'node:path';
import { expectConfiguration } from '../../admission/plugins/optional/configuration.js';
import { text } from '../../kinds/validation/field-accessors.js';
import { invalid, linesOf } from '../../apimachinery/validation/field-error.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import {
  placeInKubeconfig,
  usersOfKubeconfig,
  type WebhookCredentials,
} from '../../webhook-client/kubeconfig-endpoint.js';
import type { WebhookPlace } from '../../webhook-client/webhook-client.js';
import { wrongConfiguration } from './config-file.js';

export interface AdmissionPrograms {
  /** The endpoint that ImagePolicyWebhook calls. */
  readonly imagePolicy?: WebhookPlace | undefined;
  /** Returns the credentials for the admission webhook at `host:port`. */
  readonly shownTo?: ((target: string) => WebhookCredentials | undefined) | undefined;
}

const mutating = 'MutatingAdmissionWebhook';
const validating = 'ValidatingAdmissionWebhook';
const version = 'apiserver.config.k8s.io/v1';

/** @throws UsageError if a configuration or kubeconfig is invalid. */
export async function readPrograms(
  configurations: ReadonlyMap<string, JsonObject>,
): Promise<AdmissionPrograms> {
  const read = async <T>(
    plugin: string,
    open: (configuration: JsonObject) => Promise<T>,
  ): Promise<T | undefined> => {
    const configuration = configurations.get(plugin);
    try {
      return configuration && (await open(configuration));
    } catch (error) {
      throw wrongConfiguration(plugin, error);
    }
  };
  const users = (configuration: JsonObject) => {
    expectConfiguration(configuration, [version], 'WebhookAdmissionConfiguration');
    const other = configurations.get(mutating) ?? configuration;
    if (!equalJson(configuration, other))
      throw new Error(`it must be configured as ${mutating} is`);
    const path = text(configuration, 'kubeConfigFile');
    // A misspelled field name also ends up here, as an empty path.
    if (!isAbsolute(path))
      throw new Error(linesOf([invalid('kubeConfigFile', path, 'must be an absolute file path')]));
    return usersOfKubeconfig(path);
  };
  return {
    imagePolicy: await read('ImagePolicyWebhook', (configuration) =>
      placeInKubeconfig(text(configuration, 'imagePolicy', 'kubeConfigFile')),
    ),
    shownTo: (await read(validating, users)) ?? (await read(mutating, users)),
  };
}

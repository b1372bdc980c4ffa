/**
 * Resolves the endpoint and region of an S3 target like the AWS CLI: from the settings, then the
 * environment, then the profile. An empty variable counts as unset.
 *
 * This is not left to the SDK, because the SDK treats an empty region as set, and the client must
 * know beforehand whether the server is Amazon's.
 */
export interface S3Location {
  /** Undefined for Amazon S3. */
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
}

type Section = Readonly<Record<string, string | undefined>>;

export async function s3Location(settings: S3Location, env: Section): Promise<S3Location> {
  const { loadSharedConfigFiles } = await import('@smithy/core/config');
  const [configFilepath, filepath] = [env['AWS_CONFIG_FILE'], env['AWS_SHARED_CREDENTIALS_FILE']];
  const { configFile, credentialsFile } = await loadSharedConfigFiles({
    ...(configFilepath && { configFilepath }),
    ...(filepath && { filepath }),
  });
  const name = env['AWS_PROFILE'] || 'default';
  const profile: Section = { ...configFile[name], ...credentialsFile[name] };
  const services: Section = configFile[`services.${profile['services']}`] ?? {};
  const ignoresConfiguredEndpoints =
    env['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] || profile['ignore_configured_endpoint_urls'];
  const endpoints = [
    env['AWS_ENDPOINT_URL_S3'],
    env['AWS_ENDPOINT_URL'],
    services['s3.endpoint_url'],
    profile['s3.endpoint_url'],
    profile['endpoint_url'],
  ];
  const regions = [env['AWS_REGION'], env['AWS_DEFAULT_REGION'], profile['region']];
  return {
    endpoint:
      settings.endpoint ??
      (ignoresConfiguredEndpoints === 'true' ? undefined : endpoints.find(Boolean)),
    region: settings.region ?? regions.find(Boolean),
  };
}

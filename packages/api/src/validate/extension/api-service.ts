import type { APIService } from '../../generated/types.js';
import type { Validator } from '../contract.js';
import { validateDns1035Label, validateDnsSubdomain, validatePathSegment } from '../formats.js';

export const apiServiceValidator: Validator<APIService> = {
  nameFormat: validatePathSegment,
  check(apiService) {
    const spec = apiService.at('spec');
    const { group = '', version = '', caBundle, insecureSkipTLSVerify } = spec.fields;
    for (const name of [apiService.at('metadata').at('generateName'), apiService.at('metadata').at('name')])
      if (name.text !== '' && validatePathSegment(name.text).length === 0)
        name.mustEqual(
          `${version}.${group}`,
          `must be \`spec.version+"."+spec.group\`: "${version}.${group}"`,
        );
    if (version !== 'v1')
      spec.requireField('group', 'only v1 may have an empty group and it better be legacy kube');
    spec.ifSet('group')?.checkFormat(validateDnsSubdomain);
    spec.at('version').checkFormat(validateDns1035Label);
    spec.at('groupPriorityMinimum').between(1, 20_000, 'must be positive and less than 20000');
    spec.at('versionPriority').between(1, 1000, 'must be positive and less than 1000');
    const service = spec.ifSet('service');
    if (service === undefined) {
      if (caBundle)
        spec
          .at('caBundle')
          .invalid(
            'local APIServices may not have a caBundle',
            `${Buffer.byteLength(caBundle, 'base64')} bytes`,
          );
      spec.ifSet('insecureSkipTLSVerify')?.invalid('local APIServices may not have insecureSkipTLSVerify');
      return;
    }
    service.requireField('namespace');
    service.requireField('name');
    service.at('port').between(1, 65_535, 'port is not valid: must be between 1 and 65535, inclusive');
    if (insecureSkipTLSVerify && caBundle)
      spec.at('insecureSkipTLSVerify').invalid('may not be true if caBundle is present');
  },
};

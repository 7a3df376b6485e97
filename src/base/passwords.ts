import { unescape } from 'node:querystring';

/** Matches the password in an address such as `postgres://user:password@host`. The scheme can be missing. */
const passwordInAddress = /((?:^|\/\/)[^\s/:@]*):(?!\/\/)[^\s]+@/g;

/** Replaces passwords in addresses by `***`. */
export function hidePasswords(text: string): string {
  return text.replace(passwordInAddress, '$1:***@');
}

/** Matches a password after its name, as in `password=x`, `"password":"x"` or `password: 'x'`. */
const namedPassword =
  /(\b(?:\w*pass(?:word|wd)|pass|pwd|\w*secret)\\?["']?\s*(?:=\s*|:\s*(?=\\?["'])))(?:(\\?["']).*?\2|[^\s&;,)]+)/gi;
const secretVariable = /PASS|SECRET|TOKEN|AUTH$|API_?KEY/i;
/** Minimum length of a secret that is masked. Shorter values, such as `1` or `true`, also occur in harmless text. */
const shortestSecret = 6;

/**
 * Masks passwords in text from a user's lock, such as an error message. Covers passwords in URLs, pairs such as
 * `password=x`, and the values of secret environment variables.
 */
export function hideSecrets(text: string, env: NodeJS.ProcessEnv = process.env): string {
  const secrets = Object.entries(env).flatMap(([name, value = '']) => {
    const [, inAddress] = /\/\/[^\s/:@]*:(\S+)@/.exec(value) ?? [];
    if (inAddress !== undefined) return [inAddress, unescape(inAddress)];
    return secretVariable.test(name) ? [value] : [];
  });
  return secrets
    .filter(({ length }) => length >= shortestSecret)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), hidePasswords(text))
    .replace(namedPassword, '$1$2***$2');
}

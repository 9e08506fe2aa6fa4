/** The formats of texts that definitions can ask for. */

/** An address as `<input type="email">` accepts it: https://html.spec.whatwg.org/#valid-e-mail-address */
const emailText =
  /^[a-zA-Z0-9.!#$%&'*+/=?^_`{|}~-]+@[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$/;

export const isEmail = (text: string): boolean => emailText.test(text);

/** An address of the web. Others, such as `javascript:`, are dangerous as links. React Native cannot parse it. */
export const isUrl = (text: string): boolean => /^https?:\/\//i.test(text) && (URL.canParse?.(text) ?? true);

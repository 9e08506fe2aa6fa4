/** The orders of languages, as the runtime's `Intl.Collator` has them. */

/** Only definitions name collations, so there are few. */
const comparers = new Map<string, (a: string, b: string) => number>();

/** Intl takes `und` for the language of the machine. English has the root order, which `und` means. */
const localeOf = (collation: string): string => collation.replace(/^und(?=-|$)/, 'en');

/** @param collation a language tag of BCP 47 */
export function collatorOf(collation: string): (a: string, b: string) => number {
  let compare = comparers.get(collation);
  if (compare === undefined) {
    // A device that lacks the language takes the root order, not that of its user.
    compare = new Intl.Collator([localeOf(collation), 'en']).compare;
    comparers.set(collation, compare);
  }
  return compare;
}

/** Whether the runtime has the language of a tag, and follows each of its options, such as `co-phonebk`. */
export function isCollation(collation: string): boolean {
  try {
    const locale = new Intl.Locale(localeOf(collation));
    const resolved = new Intl.Collator(locale).resolvedOptions();
    const { collation: variant, caseFirst, numeric } = locale;
    const followed = new Intl.Locale(locale.baseName, {
      ...(variant === resolved.collation && { collation: variant }),
      ...(caseFirst !== undefined && { caseFirst }),
      ...(numeric && { numeric }),
    });
    return Intl.Collator.supportedLocalesOf(locale).length > 0 && followed.toString() === locale.toString();
  } catch {
    return false;
  }
}

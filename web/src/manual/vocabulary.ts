// Words that the search ignores, and words that it treats as related.

export const STOP_WORDS = new Set(
  `a about an and any are as at be been but by can could d did do does doesn don for from get has have how i if in
  into is isn it its let ll m me my need of on or our please re s should so some t that the their them there
  they this to us ve want was way we what when where which why will with won would you your`.split(/\s+/),
);

/** Phrases that mean something other than their words. */
export const PHRASES: [RegExp, string][] = [
  [/\b(sign|log)(s|g?ed|g?ing)?[ -]in\b/gi, "login"],
  [/\bback(s|ed|ing)? up\b/gi, "backup"],
  [/\bset(s|ting)? up\b/gi, "setup"],
  [/\bsingle sign[ -]on\b/gi, "sso"],
  [/\b(two|multi)[ -]factor\b/gi, "2fa"],
  [/\bstring[ -]out/gi, "stringout"],
  [/\b(turn|switch)(ing)? off\b/gi, "disable"],
  [/\b(turn|switch)(ing)? on\b/gi, "enable"],
  [/\be-mail/gi, "email"],
  [/\bcolor/gi, "colour"],
  [/\bcatalog\b/gi, "catalogue"],
];

/** Users' words, and the manual's terms for them. */
export const SYNONYMS: Record<string, string> = {
  "film clip movie footage asset": "video",
  sound: "audio",
  "picture photo": "image still",
  "note feedback annotate marker": "comment drawing",
  "caption subtitle transcribe": "subtitle transcript",
  "said spoken dialogue": "speech transcript",
  "server machine computer host": "node",
  "people person colleague employee freelancer someone account": "user member",
  "client customer": "guest review",
  "send share": "share link",
  "permission rights access": "role permission",
  "forgot forgotten": "reset recovery",
  "undelete undo accidentally accident mistake": "trash restore",
  "recover recovery": "restore recover recovery",
  "delete remove erase": "delete remove",
  "add make": "create invite",
  update: "upgrade",
  "downgrade rollback": "roll upgrade",
  "dead died broken crashed": "lost failed replace",
  "stuck hangs": "waiting queued stalled",
  "drive space": "disk",
  "ssl tls cert": "https certificate",
  "mfa otp totp": "2fa",
  "ldap saml okta oidc azure": "sso",
  "s3 aws cloud minio": "bucket",
  "graphics nvidia hardware": "gpu",
  "transcode encode convert": "render",
  "premiere avid davinci": "nle",
  "watermark overlay": "burn",
  "hotkey keybinding": "keyboard shortcut",
  "office branch location": "site",
  "internet offline outage": "disconnected",
  "throttle speed": "bandwidth limit",
  "mail smtp": "email",
  notify: "notification",
  "who history": "audit",
  metadata: "field",
  logo: "branding",
  find: "search",
  trim: "subclip",
  hot: "watch",
  firewall: "port",
  "max maximum largest biggest": "limit",
  "codec type": "format",
  "resolution quality bitrate": "rendition",
  database: "catalogue",
  "docker podman": "container",
  dark: "theme",
};

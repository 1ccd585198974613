// The encodings that the page offers for a text file.

/**
 * Their ordinary names, by the label that the node gets. Empty: none is stated.
 * @type {Record<string, string>}
 */
export const ENCODINGS = {
  "": "Unicode (UTF-8)",
  "windows-1252": "Western European (Windows-1252)",
  "windows-1250": "Central European (Windows-1250)",
  "windows-1251": "Cyrillic (Windows-1251)",
  "windows-1253": "Greek (Windows-1253)",
  "windows-1254": "Turkish (Windows-1254)",
  "windows-1255": "Hebrew (Windows-1255)",
  "windows-1256": "Arabic (Windows-1256)",
  "windows-1257": "Baltic (Windows-1257)",
  "windows-1258": "Vietnamese (Windows-1258)",
  "windows-874": "Thai (Windows-874)",
  shift_jis: "Japanese (Shift_JIS)",
  gbk: "Chinese, simplified (GBK)",
  big5: "Chinese, traditional (Big5)",
  "euc-kr": "Korean (EUC-KR)",
  macintosh: "Mac, Western European (Mac Roman)",
  "utf-16le": "UTF-16 without a byte-order mark (little-endian)",
  "utf-16be": "UTF-16 without a byte-order mark (big-endian)",
};

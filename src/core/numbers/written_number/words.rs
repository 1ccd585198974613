//! The words that stand beside a number in signatures, invitations and address books. Each list is in lower case.

/// Words for a telephone. They also announce a short number.
const TELEPHONE: &str = "tel telephone phone ph callto call dial telefon fon telefonnummer telefonnr rufnummer tél \
    téléphone teléfono telefono telefone telefoon tfno tlf tlfn tfn puh тел телефон 電話 電話番号 电话 전화";
const EMERGENCY: &str = "emergency notruf urgence urgences emergencia emergencias emergenza noodnummer 緊急";
/// Words for the kind of a number. Before a short number they are a name, such as "Office 101".
const KINDS: &str = "t m p o d c w h number no nr mobile mob cell cellphone office work business home private direct \
    line main desk toll free hotline switchboard reception us in mobil handy mobiltelefon festnetz büro zentrale \
    privat geschäftlich dienstlich direkt nummer portable fixe bureau standard móvil movil celular oficina cellulare \
    ufficio mobiel gsm моб 携帯 携帯電話 携帯番号 代表 代表電話 直通 会社 自宅 手机";
const EXTENSION: &str = "x ext extn extension durchwahl dw app apparat nebenstelle nst klappe poste int interno \
    anexo extensión ramal toestel доб 内線 分机 내선";
/// Words for the keys that join a meeting.
const PIN: &str = "pin code id passcode access conference meeting participant phone konferenz telefonkonferenz \
    kenncode zugangscode 暗証番号 会議";
const FAX: &str = "f fax telefax facsimile télécopie факс ファックス ファクス 传真";

fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).map(str::to_lowercase)
}

fn has(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

pub(super) fn are_labels(text: &str) -> bool {
    words(text).all(|word| [TELEPHONE, EMERGENCY, KINDS, EXTENSION, FAX].iter().any(|list| has(list, &word)))
}

pub(super) fn has_telephone(text: &str) -> bool {
    words(text).any(|word| [TELEPHONE, EMERGENCY, EXTENSION].iter().any(|list| has(list, &word)))
}

/// Whether no word makes the digits beside it an extension or a room.
pub(super) fn fit_emergency(text: &str) -> bool {
    words(text).all(|word| has(TELEPHONE, &word) || has(EMERGENCY, &word))
}

/// "Phone/Fax" is a telephone.
pub(super) fn has_fax(text: &str) -> bool {
    words(text).any(|word| has(FAX, &word)) && !has_telephone(text)
}

pub(super) fn is_extension(word: &str) -> bool {
    has(EXTENSION, &word.to_lowercase())
}

pub(super) fn announce_pin(text: &str) -> bool {
    words(text).all(|word| has(PIN, &word)) && words(text).any(|word| word != "phone")
}

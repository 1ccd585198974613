//! The columns of a contacts file, under their names in address books, Active Directory, Google Contacts, and Outlook
//! in English, German, French, Spanish and Japanese.

use std::ops::Range;

use super::table::Column;

const fn column(name: &'static str, aliases: &'static [&'static str]) -> Column {
    Column { name, aliases, is_required: false }
}

/// In the order of the constants below.
#[rustfmt::skip]
pub(super) const COLUMNS: [Column; 26] = [
    column("name", &["Display Name", "Full Name", "Anzeigename", "Nom complet", "Nombre completo", "氏名"]),
    column("", &["First Name", "Given Name", "Vorname", "Prénom", "Nombre", "名"]),
    column("", &["Last Name", "Surname", "Family Name", "sn", "Nachname", "Nom de famille", "Nom", "Apellidos", "姓"]),
    column("", &[
        "Company", "Company Name", "Organization", "Organisation", "Organization Name", "Organization 1 - Name",
        "Firma", "Société", "Organización", "Compañía", "Empresa", "会社名",
    ]),
    column("", &[
        "Department", "Organization Department", "Organization 1 - Department", "Abteilung", "Service",
        "Departamento", "部署",
    ]),
    column("", &["Job Title", "Position", "Organization Title", "Organization 1 - Title", "Fonction", "Puesto", "役職"]),
    // In Outlook this is "Dr.", so the job title counts first.
    column("", &["Title", "Titre"]),
    column("", &[
        "Mail", "E-mail", "E-mail Address", "E-mail 1 - Value", "E-Mail-Adresse", "Adresse de messagerie",
        "Dirección de correo electrónico", "電子メール アドレス",
    ]),
    // Telephone numbers. The first one that a person has is that of the desk.
    column("phone", &[
        "Business Phone", "Work Phone", "Office Phone", "Telephone Number", "Telephone", "Phone Number",
        "Telefon geschäftlich", "Telefon", "Telefonnummer", "Téléphone (bureau)", "Teléfono del trabajo", "Teléfono",
        "会社電話", "電話番号", "Tel",
    ]),
    column("", &[
        "Phone 2", "Business Phone 2", "Telefon geschäftlich 2", "Téléphone 2 (bureau)", "Teléfono del trabajo 2",
        "会社電話 2",
    ]),
    column("", &[
        "Company Main Phone", "Telefon Firma", "Téléphone société", "Número de centralita de la organización",
        "会社代表電話",
    ]),
    column("", &["Primary Phone", "Haupttelefon", "Téléphone principal", "Teléfono principal", "通常の電話"]),
    column("", &[
        "Mobile", "Mobile Phone", "Mobile Number", "Cell Phone", "Mobiltelefon", "Mobil", "Handy", "Tél. mobile",
        "Téléphone mobile", "Portable", "Teléfono móvil", "Móvil", "携帯電話",
    ]),
    column("", &["Mobile Phone 2", "Mobiltelefon 2"]),
    column("", &["Home Phone", "Telefon privat", "Téléphone (domicile)", "Teléfono particular", "Particular", "自宅電話"]),
    column("", &["Home Phone 2", "Telefon privat 2", "Téléphone 2 (domicile)", "Número particular 2", "自宅電話 2"]),
    column("", &["Other Phone", "Weiteres Telefon", "Téléphone (autre)", "Otro teléfono", "その他の電話"]),
    column("", &["Car Phone", "Autotelefon", "Téléphone (voiture)", "Teléfono del coche", "自動車電話"]),
    column("", &["Phone 1 - Value"]),
    column("", &["Phone 2 - Value"]),
    column("", &["Phone 3 - Value"]),
    column("", &["Phone 4 - Value"]),
    column("", &["Phone 1 - Label", "Phone 1 - Type"]),
    column("", &["Phone 2 - Label", "Phone 2 - Type"]),
    column("", &["Phone 3 - Label", "Phone 3 - Type"]),
    column("", &["Phone 4 - Label", "Phone 4 - Type"]),
];
pub(super) const NAME: usize = 0;
pub(super) const FIRST_NAME: usize = 1;
pub(super) const LAST_NAME: usize = 2;
pub(super) const COMPANY: usize = 3;
pub(super) const DEPARTMENT: usize = 4;
pub(super) const TITLES: [usize; 2] = [5, 6];
pub(super) const MAIL: usize = 7;
pub(super) const PHONES: Range<usize> = 8..22;
const LABELLED_PHONES: Range<usize> = 18..22;

/// The column in which Google names the kind of a number, such as `Work Fax`.
pub(super) fn label_of(phone: usize) -> Option<usize> {
    LABELLED_PHONES.contains(&phone).then(|| phone + LABELLED_PHONES.len())
}

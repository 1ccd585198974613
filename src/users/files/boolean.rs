//! True and false as spreadsheets write them in each language, and yes and no as people write them.

const TRUE: &str = "\
    true yes y 1 -1 on wahr ja vrai oui verdadero sí si verdadeiro sim vero sì waar sand sann sant tosi \
    kyllä tõene jah patiess jā teisinga taip prawda tak pravda ano áno igaz igen adevărat adevarat da istina \
    doğru evet αληθεσ αληθήσ ναι истина да істина так тачно benar cert 真 是 はい 예 đúng";

const FALSE: &str = "\
    false no n 0 off falsch nein faux non falso não nao onwaar nee falsk nej usann nei falskt epätosi ei \
    väär aplams nepatiess nē klaidinga ne fałsz nie nepravda hamis nem fals nu neistina laž yanlış hayır \
    ψευδεσ ψευδήσ όχι ложь нет хибність ні нетачно не salah tidak 假 否 いいえ 아니요 sai";

/// `None`: neither of them.
pub(crate) fn parse_boolean(word: &str) -> Option<bool> {
    // In lower case, Greek has a second form of `σ` at the end of a word.
    let word = word.to_lowercase().replace('ς', "σ");
    let is_in = |words: &str| words.split(' ').any(|one| one == word);
    if is_in(TRUE) { Some(true) } else { is_in(FALSE).then_some(false) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_word_means_both() {
        assert_eq!(TRUE.split(' ').find(|word| FALSE.split(' ').any(|other| other == *word)), None);
    }

    #[test]
    fn words_are_read_in_any_case() {
        for (word, is_true) in
            [("WAHR", true), ("Falsch", false), ("ИСТИНА", true), ("ΨΕΥΔΕΣ", false), ("FAŁSZ", false)]
        {
            assert_eq!(parse_boolean(word), Some(is_true), "{word}");
        }
        assert_eq!(parse_boolean("maybe"), None);
    }
}

<?xml version="1.0" encoding="UTF-8"?>
<office:document-content><office:automatic-styles>
<style:style style:name="ta1"><style:table-properties table:display="true"/></style:style>
<style:style style:name="ta2"><style:table-properties table:display="false"/></style:style>
</office:automatic-styles><office:body><office:spreadsheet>
<table:table table:name="Old" table:style-name="ta2">
<table:table-row><table:table-cell office:value-type="string"><text:p>sip</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>line</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>device</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>name</text:p></table:table-cell></table:table-row>
<table:table-row><table:table-cell office:value-type="string"><text:p>sip:anna@contoso.com</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>tel:4101</text:p></table:table-cell><table:table-cell office:value-type="float" office:value="4101"><text:p>4101</text:p></table:table-cell></table:table-row>
</table:table>
<table:table table:name="Users" table:style-name="ta1">
<table:table-row><table:table-cell table:number-columns-repeated="16384"/></table:table-row>
<table:table-row><table:table-cell office:value-type="string"><text:p>sip</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>line</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>device</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>name</text:p></table:table-cell></table:table-row>
<table:table-row><table:table-cell office:value-type="string"><text:p><text:a>sip:anna@contoso.com</text:a></text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>tel:0512</text:p></table:table-cell><table:table-cell office:value-type="float" office:value="512"><text:p>0512</text:p></table:table-cell><table:table-cell><office:annotation><text:p>new</text:p></office:annotation><text:p>Anna &amp;<text:s/>Co</text:p></table:table-cell></table:table-row>
<table:table-row table:visibility="filter"><table:table-cell office:value-type="string"><text:p>sip:bert@contoso.com</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>tel:5102</text:p></table:table-cell><table:table-cell office:value-type="float" office:value="493012345102"><text:p>4.93E+11</text:p></table:table-cell><table:table-cell office:value-type="string"><text:p>Bert</text:p><text:p>Berg</text:p></table:table-cell></table:table-row>
<table:table-row table:number-rows-repeated="1048571"><table:table-cell table:number-columns-repeated="16384"/></table:table-row>
<table:table-row><table:table-cell table:number-columns-repeated="16383"/><table:table-cell office:value-type="string"><text:p>x</text:p></table:table-cell></table:table-row>
</table:table>
</office:spreadsheet></office:body></office:document-content>

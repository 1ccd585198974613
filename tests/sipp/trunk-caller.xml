<?xml version="1.0" encoding="ISO-8859-1" ?>
<!DOCTYPE scenario SYSTEM "sipp.dtd">
<!-- A call through the trunk: it rings, is answered, held by a second INVITE, and cleared by the caller. The target is read
     here, because [next_url] is not reliable before SIPp 3.7.3. -->
<scenario name="trunk-caller">
  <send start_txn="invite">
    <![CDATA[
      INVITE sip:[service]@[remote_ip]:[remote_port];user=phone SIP/2.0
      Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch]
      Max-Forwards: 70
      From: "SIPp" <sip:+1425555[call_number]@[local_ip];user=phone>;tag=[pid]SIPp[call_number]
      To: <sip:[service]@[remote_ip]:[remote_port];user=phone>
      Call-ID: [call_id]
      CSeq: 1 INVITE
      Contact: <sip:sipp@[local_ip]:[local_port];transport=tcp>
      Allow: INVITE, ACK, CANCEL, BYE, OPTIONS
      Content-Type: application/sdp
      Content-Length: [len]

      v=0
      o=sipp 1 1 IN IP[local_ip_type] [local_ip]
      s=-
      c=IN IP[local_ip_type] [local_ip]
      t=0 0
      m=audio 20000 RTP/AVP 8
      a=sendrecv
    ]]>
  </send>
  <recv response="100" optional="true" response_txn="invite"/>
  <recv response="180" optional="true" response_txn="invite"/>
  <recv response="200" response_txn="invite" rtd="true">
    <action>
      <ereg regexp="m=audio 30000" search_in="body" check_it="true" assign_to="media"/>
      <ereg regexp="sip:.*transport=tcp" search_in="hdr" header="Contact:" check_it="true" assign_to="target"/>
    </action>
  </recv>
  <Reference variables="media"/>
  <send ack_txn="invite">
    <![CDATA[
      ACK [$target] SIP/2.0
      Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch]
      Max-Forwards: 70
      From: "SIPp" <sip:+1425555[call_number]@[local_ip];user=phone>;tag=[pid]SIPp[call_number]
      To: <sip:[service]@[remote_ip]:[remote_port];user=phone>[peer_tag_param]
      Call-ID: [call_id]
      CSeq: 1 ACK
      Content-Length: 0

    ]]>
  </send>
  <pause milliseconds="100"/>
  <send start_txn="hold">
    <![CDATA[
      INVITE [$target] SIP/2.0
      Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch]
      Max-Forwards: 70
      From: "SIPp" <sip:+1425555[call_number]@[local_ip];user=phone>;tag=[pid]SIPp[call_number]
      To: <sip:[service]@[remote_ip]:[remote_port];user=phone>[peer_tag_param]
      Call-ID: [call_id]
      CSeq: 2 INVITE
      Contact: <sip:sipp@[local_ip]:[local_port];transport=tcp>
      Content-Type: application/sdp
      Content-Length: [len]

      v=0
      o=sipp 1 2 IN IP[local_ip_type] [local_ip]
      s=-
      c=IN IP[local_ip_type] [local_ip]
      t=0 0
      m=audio 20000 RTP/AVP 8
      a=sendonly
    ]]>
  </send>
  <recv response="100" optional="true" response_txn="hold"/>
  <recv response="200" response_txn="hold">
    <action>
      <ereg regexp="a=recvonly" search_in="body" check_it="true" assign_to="held"/>
    </action>
  </recv>
  <Reference variables="held"/>
  <send ack_txn="hold">
    <![CDATA[
      ACK [$target] SIP/2.0
      Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch]
      Max-Forwards: 70
      From: "SIPp" <sip:+1425555[call_number]@[local_ip];user=phone>;tag=[pid]SIPp[call_number]
      To: <sip:[service]@[remote_ip]:[remote_port];user=phone>[peer_tag_param]
      Call-ID: [call_id]
      CSeq: 2 ACK
      Content-Length: 0

    ]]>
  </send>
  <pause milliseconds="100"/>
  <send start_txn="bye">
    <![CDATA[
      BYE [$target] SIP/2.0
      Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch]
      Max-Forwards: 70
      From: "SIPp" <sip:+1425555[call_number]@[local_ip];user=phone>;tag=[pid]SIPp[call_number]
      To: <sip:[service]@[remote_ip]:[remote_port];user=phone>[peer_tag_param]
      Call-ID: [call_id]
      CSeq: 3 BYE
      Content-Length: 0

    ]]>
  </send>
  <recv response="200" response_txn="bye"/>
  <!-- If the connection closed now, the gateway would repeat its open BYEs to the other side. Over TCP, SIPp takes no copy. -->
  <timewait milliseconds="4000"/>
</scenario>
